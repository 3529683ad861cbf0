/** Type of bytes in the generated contract types. In JSON they are strings: see Wire. */
interface Buffer extends Uint8Array {
  readonly isBuffer?: true;
}

declare module '*.css';
