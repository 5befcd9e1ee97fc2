// The page on which a user writes a Python script, runs it in a node's sandbox and reads its output. The node
// stores no result, so the tab's history entry keeps it, which has more room than sessionStorage.
import { duration, fill, make, pre, quiet, state, warningsOf } from './text.js';
import { ask } from './data.js';
import { session } from './account.js';
import { Form, formData } from './form.js';
import { editor } from './editor.js';

export function scripts(main) {
  document.title = 'Scripts · testmesh';
  const code = editor('script', 'Python', 'print("Hello from the mesh")\n', 14);
  const stdin = editor('stdin', 'Input', '', 3);
  const result = make('div', { className: 'result', ariaLive: 'polite' });
  function show(response) {
    const { outcome, time, exit_code, output, error, files } = response;
    fill(
      result,
      make('p', {}, state(outcome), ` in ${duration(time)}, exit code ${exit_code}`),
      warningsOf(response),
      pre(output),
      error.trim() && pre(error),
      files.map(({ filename, encoding, content }) =>
        make(
          'p',
          {},
          make(
            'a',
            {
              download: filename,
              href: URL.createObjectURL(
                new Blob([encoding ? Uint8Array.from(atob(content), letter => letter.charCodeAt()) : content]),
              ),
            },
            filename,
          ),
        ),
      ),
    );
  }
  const form = new Form('Script', [code.element, stdin.element], 'Run', async () => {
    fill(result);
    history.replaceState(null, '');
    const body = formData({ file: new File([code.area.value], 'script.py'), stdin: stdin.area.value });
    const response = await ask('/execute', { method: 'POST', body });
    show(response);
    history.replaceState({ user: session.user, response }, '');
  });
  if (history.state && history.state.user === session.user) show(history.state.response);
  fill(
    main,
    make('h1', {}, 'Run a script'),
    quiet('It runs in a sandbox without a network. You can download the files that it writes into its folder.'),
    form.element,
    result,
  );
}
