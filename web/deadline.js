// Converts and formats times for the pages about an assignment. They use the assignment's time zone, which need not be
// the browser's.

export const ownZone = Intl.DateTimeFormat().resolvedOptions().timeZone;

/** The zone if the browser knows it, else the browser's own. */
export function knownZone(timeZone) {
  try {
    return (timeZone && Intl.DateTimeFormat('en', { timeZone }) && timeZone) || ownZone;
  } catch {
    return ownZone;
  }
}

/** The wall clock of a zone at a time, as "2027-03-01T23:59:00". */
export const wallClock = (time, zone) =>
  new Date(time).toLocaleString('sv-SE', { timeZone: knownZone(zone) }).replace(' ', 'T');

// The time at which the wall clock of a zone shows `wall`, in RFC 3339; the later one if it does so twice. Null for "".
export function fromWallClock(wall, zone) {
  if (!wall) return null;
  const asUtc = Date.parse(wall + 'Z');
  const ahead = time => Date.parse(wallClock(time, zone) + 'Z') - time;
  const day = 86400e3;
  const offset = [asUtc + day, asUtc - day].map(ahead).find(offset => ahead(asUtc - offset) === offset);
  if (offset === undefined)
    throw new Error(`${wall.replace('T', ' ')} does not exist in ${zone}, because the clocks change then.`);
  return (
    new Date(asUtc).toISOString().slice(0, 19) +
    (offset < 0 ? '-' : '+') +
    new Date(Math.abs(offset)).toISOString().slice(11, 16)
  );
}

/** Returns a function that writes times of a zone: "1 Mar 2027, 23:59". */
export function writer(zone, timeStyle = 'short') {
  const format = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle, timeZone: knownZone(zone) });
  return time => format.format(new Date(time));
}
