const maxQuotedLength = 128;

/** Quotes a caller's value for an error message: truncated, and without characters that could act as more than text. */
export function quoted(text: string): string {
  return JSON.stringify(text.length > maxQuotedLength ? `${text.slice(0, maxQuotedLength)}…` : text);
}
