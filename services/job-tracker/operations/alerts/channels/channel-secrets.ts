import { unescape as percentDecoded } from 'node:querystring';
import type { Route } from '../../../../../shared/calls/routes.ts';
import { Targets } from '../../../../../shared/calls/targets.ts';
import { fillTemplate } from '../../../../../shared/catalog/body-template.ts';
import { channelUrl } from '../../../../../shared/catalog/channel.ts';
import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import type { Channel__Output } from '../../../../../shared/grpc/generated/lts/v1/Channel.ts';
import { Mask } from '../../../../../shared/secrets/mask.ts';
import { referencesIn, replaceReferences } from '../../../../../shared/secrets/references.ts';
import { formsOf } from '../../../../../shared/secrets/secret-forms.ts';
import { readSecrets, type Secrets } from '../../../../../shared/secrets/secrets-file.ts';
import { DeliveryFailed } from './delivery-failed.ts';
import type { Receiver } from './formats/format.ts';

interface ReadSecret {
  name: string;
  value: string;
  targets: readonly string[];
}

/** Parts of the paths of well-known services. They are no secrets, and also occur as words in their answers. */
const publicPathPart = /^(?:services|robot|send|webhook|hook|push|ping)$/;

/** The secrets of one try to deliver a notice. Messages name a secret, never its value. */
export class ChannelSecrets {
  readonly receiver: Receiver;
  readonly #secrets: readonly ReadSecret[];
  /** Name of the secret that is the whole address, if there is one. */
  readonly #addressSecret: string | undefined;
  readonly #hidden: string[];

  /**
   * Reads the secrets to which the channel refers. The file is read only now, so a tracker starts even if it shares
   * LTS_SECRETS with workers and lacks their file. Throws an Error without a secret.
   */
  constructor(channel: Channel__Output, file: string | undefined) {
    const { format, url, sign_with: signWith, language, body_template: template } = channel;
    const names = [url, signWith, template, ...Object.values(channel.headers)].flatMap(referencesIn);
    const known = names.length === 0 || file === undefined ? undefined : readSecrets(file);
    this.#secrets = names.map((name) => read(name, known));
    const valueOf = (name: string): string => this.#secrets.find((each) => each.name === name)?.value ?? '';
    const [first, ...others] = referencesIn(url);
    this.#addressSecret = others.length === 0 && replaceReferences(url, () => '') === '' ? first : undefined;
    const headers = Object.entries(channel.headers).map(
      ([name, text]) => [name.toLowerCase(), replaceReferences(text, valueOf)] as const,
    );
    this.receiver = {
      url:
        this.#addressSecret === undefined
          ? fillUrl(format, url, valueOf)
          : channelUrl(format, valueOf(this.#addressSecret)),
      signWith: replaceReferences(signWith, valueOf),
      language,
      headers: Object.fromEntries(headers),
      fill: template === '' ? undefined : (values) => fillTemplate(template, values, valueOf),
    };
    const values = [
      ...this.#secrets.map(({ value }) => value),
      ...headers.flatMap(([, text]) => [text, text.split(' ').at(-1) ?? '']),
      // Long words of a template may be keys.
      ...(template.match(/[\w-]{20,}/g) ?? []),
    ];
    this.#hidden = [...values, this.receiver.signWith, ...secretPartsOf(this.receiver.url)];
  }

  /** Throws unless the server is among the targets of each secret. A whole address needs none: it names its server. */
  requireTarget(route: Route): void {
    for (const { name, targets } of this.#secrets) {
      if (name === this.#addressSecret && targets.length === 0) continue;
      if (!new Targets(targets).has(route, route.addresses))
        throw new DeliveryFailed(`secret ${name} is not for ${route.host}:${route.port}`, {
          remedy: `add ${route.host} to its targets in the file of --secrets`,
        });
    }
  }

  /** Masks further texts, such as a signature. */
  hide(texts: readonly string[]): void {
    this.#hidden.push(...texts);
  }

  get mask(): Mask {
    // A password is masked even if it is very short.
    const password = percentDecoded(this.receiver.url.password);
    return new Mask([...this.#hidden.flatMap(formsOf), ...(password === '' ? [] : [password])]);
  }
}

function read(name: string, known: Secrets | undefined): ReadSecret {
  const secret = known?.get(name);
  if (secret === undefined)
    throw new DeliveryFailed(`this tracker has no secret ${name}`, {
      remedy: known === undefined ? 'start each tracker with --secrets' : 'add it to the file of --secrets',
    });
  try {
    return { name, targets: secret.targets, value: secret.read() };
  } catch (error) {
    throw new DeliveryFailed(messageOf(error));
  }
}

/** Replaces the references in an address with their percent-encoded values. */
function fillUrl(format: string, text: string, valueOf: (name: string) => string): URL {
  const url = channelUrl(
    format,
    replaceReferences(text, (name) => encodeURIComponent(valueOf(name))),
  );
  // A name server would learn the secret before any target is checked.
  const hosts = ['1', '2']
    .map((filler) => replaceReferences(text, () => filler))
    .map((each) => (URL.canParse(each) ? new URL(each).host : ''));
  if (hosts.every((host) => host === url.host)) return url;
  throw new DeliveryFailed('the host of url cannot contain a secret', { remedy: 'make the whole url a secret' });
}

function secretPartsOf({ username, password, pathname, search, protocol }: URL): string[] {
  const credentials = password === '' ? [username] : [password, `${username}:${password}`];
  // The parameters of a mail server are settings.
  if (protocol.startsWith('smtp')) return credentials.map((each) => percentDecoded(each));
  const values = search
    .slice(1)
    .split('&')
    .map((pair) => pair.slice(pair.indexOf('=') + 1));
  const parts = pathname.split('/').filter((part) => !publicPathPart.test(part));
  return [...credentials, username, pathname, ...parts, ...values].flatMap((each) => [each, percentDecoded(each)]);
}
