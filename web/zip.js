// Writes an uncompressed zip archive of the files in a drop area. A zip can hold more files than a multipart form, and
// keeps their modes.

const FILES_MAX = 0xfffe;
const BYTES_MAX = 2 ** 31;
const table = Uint32Array.from({ length: 256 }, (_, value) => {
  for (let bit = 0; bit < 8; bit++) value = (value >>> 1) ^ (value & 1 ? 0xedb88320 : 0);
  return value;
});

function crc(bytes) {
  let value = -1;
  for (let at = 0; at < bytes.length; at++) value = (value >>> 8) ^ table[(value ^ bytes[at]) & 255];
  return ~value;
}

/** Little-endian fields of 16 bits; long() makes two of a number of 32 bits. */
const shorts = (...values) => Uint8Array.from(values.flat().flatMap(value => [value & 255, (value >> 8) & 255]));
const long = value => [value & 0xffff, value >>> 16];

/** `files`: [{ path, file }]. Browsers do not know file modes, so a file that begins with "#!" becomes executable. */
export async function zip(files, name) {
  if (files.length > FILES_MAX || files.reduce((sum, { file }) => sum + file.size, 0) > BYTES_MAX)
    throw new Error('This is too much for the browser. Send it as an archive.');
  const body = [];
  const directory = [];
  let offset = 0;
  for (const { path, file } of files) {
    const bytes = new Uint8Array(await file.arrayBuffer());
    const text = new TextEncoder().encode(path);
    const mode = bytes[0] === 35 && bytes[1] === 33 ? 0o100755 : 0o100644;
    // version 2.0, names in UTF-8, stored, 1 January 1980
    const common = [
      20,
      0x800,
      0,
      0,
      0x21,
      ...long(crc(bytes)),
      ...long(bytes.length),
      ...long(bytes.length),
      text.length,
      0,
    ];
    body.push(shorts(long(0x04034b50), common), text, bytes);
    directory.push(shorts(long(0x02014b50), 0x314, common, 0, 0, 0, 0, mode, long(offset)), text);
    offset += 30 + text.length + bytes.length;
  }
  const list = new Blob(directory);
  return new File(
    [...body, list, shorts(long(0x06054b50), 0, 0, files.length, files.length, long(list.size), long(offset), 0)],
    name,
    { type: 'application/zip' },
  );
}
