/** Made at its first use, because that takes milliseconds. */
let byNumbers: Intl.Collator | undefined;

/** Whether a release is older than another. A version that is no number counts as older. */
export function isOlder(version: string, than: string): boolean {
  byNumbers ??= new Intl.Collator('en', { numeric: true });
  return byNumbers.compare(version, than) < 0;
}
