/** A Markdown table; bars within cells are escaped. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', String.raw`\|`)).join(' | ')} |`;
  return [line(head), `|${head.map(() => '---').join('|')}|`, ...rows.map(line)].join('\n');
}

/** Returns the anchor that GitHub gives a heading. */
export function slug(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\w\- ]/g, '')
    .replaceAll(' ', '-');
}

/** Returns a comment as one line of Markdown. Outside of code, it escapes what would become emphasis or HTML. */
export function inline(comment: string | null): string {
  return (comment ?? '')
    .trim()
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/`[^`]*`|[*<]/g, (found) => (found.length === 1 ? `\\${found}` : found));
}

/** Joins the blocks of a generated page, without the empty ones. */
export function generatedPage(title: string, blocks: readonly string[]): string {
  const notice = '<!-- Written by `npm run docs` from the comments in the source. Edit those. -->';
  return `${[`# ${title}`, notice, ...blocks].filter((block) => block !== '').join('\n\n')}\n`;
}

/** Returns a text without its blocks of code. */
export function prose(text: string): string {
  return text.replaceAll(/^```[\s\S]*?^```/gm, '');
}

/** Returns the targets of the relative links and pictures in a text. */
export function linksIn(text: string): string[] {
  // Code such as `Decode[T](name)` is no link.
  const withoutCode = prose(text).replaceAll(/(`+).+?\1/g, 'code');
  return [...withoutCode.matchAll(/\]\(([^)]+)\)/g)]
    .map(([, link = '']) => link)
    .filter((link) => !link.startsWith('http'));
}

/** Names members or options that another section describes. Each of `places` is a link with the names that it has. */
export function describedElsewhere(places: Iterable<readonly [link: string, names: readonly string[]]>): string[] {
  return Array.from(
    places,
    ([link, names]) => `Described under ${link}: ${[...new Set(names)].map((name) => `\`${name}\``).join(', ')}.`,
  );
}
