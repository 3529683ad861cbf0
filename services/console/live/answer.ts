import { constants, deflateRawSync } from 'node:zlib';
import { patchOf } from './patch.ts';

/** Minimum length of an answer for which a patch is worthwhile. */
const minLengthForPatch = 4_096;

/** Header of an endless gzip stream, to which events are appended. */
export const gzipHead = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff]);

/** Wraps a short text in an uncompressed deflate block. */
export function storedBlock(text: string): Buffer {
  const bytes = Buffer.from(text);
  const head = Buffer.alloc(5);
  head.writeUInt16LE(bytes.length, 1);
  head.writeUInt16LE(~bytes.length & 0xffff, 3);
  return Buffer.concat([head, bytes]);
}

/** Result of a poll, as JSON. All pages that watch it share its compressed form, so it is compressed only once. */
export class Answer {
  readonly text: string;
  #blocks: Buffer | undefined;
  readonly #patches = new WeakMap<Answer, Answer>();

  constructor(text: string) {
    this.text = text;
  }

  /** Returns the update for a page that has `former`: a patch if that is much shorter, otherwise the whole answer. */
  after(former: Answer | undefined): Answer {
    if (former === undefined || this.text.length < minLengthForPatch) return this;
    let patch = this.#patches.get(former);
    if (patch === undefined) {
      const text = JSON.stringify({ patch: patchOf(JSON.parse(former.text), JSON.parse(this.text)) ?? {} });
      this.#patches.set(former, (patch = text.length < this.text.length / 2 ? new Answer(text) : this));
    }
    return patch;
  }

  /** Compressed text, as deflate blocks without references to earlier data. */
  get blocks(): Buffer {
    this.#blocks ??= deflateRawSync(this.text, { finishFlush: constants.Z_SYNC_FLUSH, level: 4 });
    return this.#blocks;
  }
}
