/** Made at its first use, because that takes milliseconds. */
let byNumbers: Intl.Collator | undefined;

/** Whether a release is older than another. A version that is no number counts as older. */
export function isOlder(version: string, than: string): boolean {
  byNumbers ??= new Intl.Collator('en', { numeric: true });
  return byNumbers.compare(version, than) < 0;
}

/** Returns the first release with a feature, for messages. The versions between releases were never published. */
export function releaseWith(since: string): string {
  return ['0.14.1', '0.22.0'].find((release) => !isOlder(release, since)) ?? since;
}
