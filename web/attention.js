// Decides which results are unusual enough for the pages to point them out. A failed test is not unusual, since most
// students fail some.

export const finished = ({ status }) => ['done', 'failed', 'cancelled'].includes(status);
const USUAL = ['passed', 'failed', 'skipped', 'no_tests'];

function reason(doc, name) {
  const project = doc.projects[name];
  const about = rows => rows?.find(({ path }) => path === name)?.why;
  const broken = Object.values(doc.module_results?.[name] ?? {}).find(
    module => module.message && !USUAL.includes(module.outcome),
  );
  const cause = project.message || broken?.message || project.faults?.[0].message || about(doc.warnings);
  if (project.adjustment) return about(doc.warnings) ?? ''; // somebody has looked at it
  if (project.nota === 0)
    return (
      project.message ||
      about(doc.remarks?.filter(({ code }) => code !== 'late-submission')) ||
      cause ||
      (project.outcome === 'no_tests' ? 'no tests were found' : 'no test passed')
    );
  return (
    cause ||
    project.notes?.[project.note_codes?.indexOf('as-of')] ||
    (project.nota === null && finished(doc) && !doc.withheld
      ? `no mark${project.outcome === 'cancelled' ? ': cancelled' : ''}`
      : '')
  );
}

/** The projects that need attention, each with the reason in one line. */
export const reasons = doc =>
  new Map(
    Object.keys(doc.projects)
      .filter(name => finished(doc.projects[name]))
      .map(name => [
        name,
        reason(doc, name)
          .trim()
          .replace(/\s*\n\s*/g, '; '),
      ])
      .filter(([, why]) => why),
  );

export const hasNoTests = doc =>
  finished(doc) &&
  Object.values(doc.projects).some(({ outcome }) => outcome === 'no_tests') &&
  Object.values(doc.projects).every(({ passed, failed, errors, skipped }) => !(passed + failed + errors + skipped));

/** The document with one more warning if nothing was tested. */
export const doubted = doc =>
  hasNoTests(doc) && !doc.withheld
    ? {
        ...doc,
        warnings: [
          ...(doc.warnings ?? []),
          {
            why:
              'No tests were found, so every mark is 0. ' +
              'To mark a class, start a new evaluation and send your tests with the submissions.',
          },
        ],
      }
    : doc;
