import { constants, deflateRawSync } from 'node:zlib';
import { patchOf } from './patch.js';

/** Length of an answer from which a patch pays. */
const fewestForPatch = 4_096;

/** The beginning of a gzip stream, which never ends: an event follows whenever there is one. */
export const gzipHead = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff]);

/** A short text as a block of such a stream, uncompressed. */
export function storedBlock(text: string): Buffer {
  const bytes = Buffer.from(text);
  const head = Buffer.alloc(5);
  head.writeUInt16LE(bytes.length, 1);
  head.writeUInt16LE(~bytes.length & 0xffff, 3);
  return Buffer.concat([head, bytes]);
}

/** What a look has found, as JSON. All pages that watch it share its compressed form, so it costs the same for one as for many. */
export class Answer {
  readonly text: string;
  #blocks: Buffer | undefined;
  readonly #patches = new WeakMap<Answer, Answer>();

  constructor(text: string) {
    this.text = text;
  }

  /** What a page gets that has the former answer: a patch if that is much shorter, otherwise all of this one. */
  after(former: Answer | undefined): Answer {
    if (former === undefined || this.text.length < fewestForPatch) return this;
    let patch = this.#patches.get(former);
    if (patch === undefined) {
      const text = JSON.stringify({ patch: patchOf(JSON.parse(former.text), JSON.parse(this.text)) ?? {} });
      this.#patches.set(former, (patch = text.length < this.text.length / 2 ? new Answer(text) : this));
    }
    return patch;
  }

  /** Blocks of a gzip stream that refer to nothing before them. */
  get blocks(): Buffer {
    this.#blocks ??= deflateRawSync(this.text, { finishFlush: constants.Z_SYNC_FLUSH, level: 4 });
    return this.#blocks;
  }
}
