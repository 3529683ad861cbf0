import type { experimental } from '@grpc/grpc-js';
import type { Clock, Timer } from '../time/clock.ts';
import { every } from '../time/every.ts';
import type { Identity } from './access-folder.ts';
import { LastGood } from './last-good.ts';

const pollMs = 1_000;

/** Sends listeners the last good value of files: soon after they subscribe, and after each reload. */
class FileFeed<T> {
  readonly #files: LastGood<T>;
  readonly #clock: Clock;
  readonly #listeners = new Set<(value: T) => void>();
  #timer: Timer | undefined;

  constructor(read: () => T, clock: Clock) {
    this.#files = new LastGood(read, clock);
    this.#clock = clock;
  }

  add(listener: (value: T) => void): void {
    this.#listeners.add(listener);
    // grpc-js is ready for the first value only when this call has returned.
    process.nextTick(listener, this.#files.value);
    let lastSent = this.#files.value;
    this.#timer ??= every(this.#clock, pollMs, () => {
      if (this.#files.value === lastSent) return;
      lastSent = this.#files.value;
      for (const each of this.#listeners) each(lastSent);
    });
  }

  remove(listener: (value: T) => void): void {
    this.#listeners.delete(listener);
    if (this.#listeners.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

/** Functions that read and check files. Each throws CONFIG_INVALID. */
export interface CertificateReaders {
  authorities?: (() => Buffer) | undefined;
  identity?: (() => Identity) | undefined;
}

/**
 * Gives grpc-js the certificates of a folder, and new ones when the files change. The file watcher of grpc-js passes on
 * whatever it finds, so one bad file would end all new connections. Throws the errors of the first read.
 */
export function certificateFiles(
  { authorities, identity }: CertificateReaders,
  clock: Clock,
): experimental.CertificateProvider {
  const trusted = authorities && new FileFeed(() => ({ caCertificate: authorities() }), clock);
  const own = identity && new FileFeed(() => toUpdate(identity()), clock);
  return {
    addCaCertificateListener: (listener) => trusted?.add(listener),
    removeCaCertificateListener: (listener) => trusted?.remove(listener),
    addIdentityCertificateListener: (listener) => own?.add(listener),
    removeIdentityCertificateListener: (listener) => own?.remove(listener),
  };
}

function toUpdate({ cert, key }: Identity): experimental.IdentityCertificateUpdate {
  return { certificate: cert, privateKey: key };
}
