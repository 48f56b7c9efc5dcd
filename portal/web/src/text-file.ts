/**
 * Decodes a file in UTF-8, or in UTF-16 with a byte-order mark. Undefined if it is not valid UTF-8 and has no such mark.
 * Other forms of Unicode come out with NULs, for which the caller or the API refuses the file.
 */
export function decodeUnicode(bytes: Uint8Array): string | undefined {
  const [first, second] = bytes;
  const encoding = first === 0xff && second === 0xfe ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: encoding === 'utf-8' }).decode(bytes);
  } catch {
    return undefined;
  }
}
