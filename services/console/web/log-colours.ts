/** A control character that a terminal understands: ESC, then [, numbers and a letter. */
const escape = /\p{Cc}\[([\d;]*)([A-Za-z])/gu;
const colours = ['black', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'white'];

/** Cuts a line with the colours of a terminal into parts, each with the class of its colour. Other codes are left out. */
export function colouredParts(line: string): { text: string; colour: string }[] {
  const parts: { text: string; colour: string }[] = [];
  let colour = '';
  let at = 0;
  for (const match of line.matchAll(escape)) {
    if (match.index > at) parts.push({ text: line.slice(at, match.index), colour });
    at = match.index + match[0].length;
    if (match[2] !== 'm') continue;
    for (const code of (match[1] ?? '').split(';').map(Number)) {
      const name = colours[(code >= 90 ? code - 90 : code - 30) as number];
      if (code === 0 || code === 39) colour = '';
      else if (name !== undefined && (code < 38 || code >= 90)) colour = `ansi-${name}`;
    }
  }
  if (at < line.length) parts.push({ text: line.slice(at), colour });
  return parts;
}
