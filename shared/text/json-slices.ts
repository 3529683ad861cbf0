/* Takes members out of a JSON text without writing them anew, so that `100.00` and the order of keys stay as they are. */

/** An escape, a quote, or a character that structures JSON outside of strings. */
const tokens = /\\.|["[\]{},:]/g;

/** Returns the names or indexes, and the texts, of the members of a valid JSON list or object. */
export function memberSlices(json: string): [name: string, slice: string][] {
  const members: [string, string][] = [];
  let [depth, start, isInString] = [0, 1, false];
  let name: string | undefined;
  for (const { 0: token, index } of json.matchAll(tokens)) {
    if (token === '"') isInString = !isInString;
    if (isInString || token === '"') continue;
    if (token === '[' || token === '{') depth++;
    else if (depth === 1) {
      const slice = json.slice(start, index).trim();
      start = index + 1;
      if (token === ':') name = JSON.parse(slice) as string;
      else if (slice !== '') members.push([name ?? String(members.length), slice]);
    }
    if (token === ']' || token === '}') depth--;
  }
  return members;
}

/** Returns the text of the value at a path such as `rows.0.id`. Undefined if there is none, or the text is no JSON. */
export function sliceAt(json: string, path: string): string | undefined {
  try {
    JSON.parse(json);
  } catch {
    return undefined;
  }
  let slice: string | undefined = json.trim();
  for (const name of path === '' ? [] : path.split('.'))
    slice = slice && /^[[{]/.test(slice) ? memberSlices(slice).findLast(([each]) => each === name)?.[1] : undefined;
  return slice;
}
