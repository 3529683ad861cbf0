import { createPublicKey, type webcrypto } from 'node:crypto';
import { z } from 'zod';
import { LtsError, messageOf } from '../../errors/lts-error.ts';
import { accessFiles, readAccessFile } from '../access-folder.ts';
import { isGrant } from '../rights.ts';
import { roles } from '../roles.ts';

/** Whether keys from this address are safe from tampering in transit. */
export function isSafeAddress(address: string): boolean {
  if (!URL.canParse(address)) return false;
  const { protocol, hostname } = new URL(address);
  return protocol === 'https:' || (protocol === 'http:' && ['localhost', '127.0.0.1', '[::1]'].includes(hostname));
}

/** Whether a key is a supported public key. Other types are ignored, as RFC 7517 requires. */
function isPublicKey(key: webcrypto.JsonWebKey): boolean {
  if (typeof key.kty === 'string' && !['RSA', 'EC', 'OKP'].includes(key.kty)) return true;
  try {
    createPublicKey({ key, format: 'jwk' });
    return key.d === undefined;
  } catch {
    return false;
  }
}

const text = z.string().min(1);
const address = text.refine(isSafeAddress, 'it is not an https address');
const keys = z.array(z.looseObject({}).refine(isPublicKey, 'it is not a public key')).default([]);
const oneOrMore = <T extends z.ZodType<string>>(item: T): z.ZodType<string[]> =>
  z.preprocess((value) => [value].flat(), z.array(item).min(1));
const grant = text.refine(isGrant, `it is not one of ${roles.join(', ')}, nor such a role with a group`);

const providerFields = z.strictObject({
  name: z.string().regex(/^[\w-]{1,32}$/, 'it needs 1 to 32 of A-Z a-z 0-9 _ -'),
  issuer: text,
  address: address.optional(),
  keys,
  audience: oneOrMore(text).optional(),
  rolesClaim: text.optional(),
  roleMap: z.record(text, z.record(z.string(), oneOrMore(grant))).optional(),
  nameClaim: text.default('sub'),
  clientId: text.optional(),
  clientSecretFile: text.optional(),
  scopes: z.array(text).default(['profile', 'email']),
});

/** The settings of an identity provider. */
export type Provider = z.infer<typeof providerFields>;

function conflictIn(provider: Provider): string | undefined {
  const { audience, clientId } = provider;
  if (audience === undefined && clientId === undefined) return 'give audience for calls, or clientId for logins';
  if (clientId !== undefined && audience?.includes(clientId) === true)
    return 'audience and clientId must differ, or ID tokens would count in calls';
  if (provider.rolesClaim === undefined && provider.roleMap === undefined) return 'give rolesClaim or roleMap';
  const needsDiscovery = clientId !== undefined || (provider.address === undefined && provider.keys.length === 0);
  return needsDiscovery && !isSafeAddress(provider.issuer) ? 'its issuer is not an https address' : undefined;
}

const providers = z
  .array(
    providerFields.superRefine((provider, context) => {
      const message = conflictIn(provider);
      if (message !== undefined) context.addIssue({ code: 'custom', message });
    }),
  )
  .refine(
    (all) =>
      (['name', 'issuer'] as const).every((field) => new Set(all.map((each) => each[field])).size === all.length),
    'two have the same name or issuer',
  )
  .default([]);

/** The schema of keys.json. A JWK set may have further members. */
const keyFile = z
  .looseObject({ keys, address: address.optional(), providers })
  .refine(
    (file) => file.keys.length + file.providers.length > 0 || file.address !== undefined,
    'it is not a JWK set with at least one key, an address or a provider',
  );

/** The content of keys.json: the keys of the cluster, the address of further ones, and the identity providers. */
export type KeyFile = z.infer<typeof keyFile>;

/** Reads keys.json. Throws CONFIG_INVALID. */
export function readKeyFile(folder: string): KeyFile {
  const content = readAccessFile(folder, accessFiles.keys);
  let why: string;
  try {
    const { data, error } = keyFile.safeParse(JSON.parse(new TextDecoder().decode(content)));
    if (error === undefined) return data;
    const faults = error.issues.map(({ path, message }) =>
      path.length === 0 ? message : `${z.core.toDotPath(path)}: ${message}`,
    );
    why = faults.slice(0, 3).join('; ');
  } catch (error) {
    why = messageOf(error);
  }
  throw new LtsError('CONFIG_INVALID', `access: ${accessFiles.keys} in ${folder} cannot be used: ${why}`);
}

/** Returns the unknown members of the file, such as a misspelt `providers`. */
export function unknownMembers(file: KeyFile): string[] {
  return Object.keys(file).filter((name) => !Object.hasOwn(keyFile.shape, name));
}

/** Whether the file trusts keys that LTS has not made, whatever the issuer of a token. */
export function trustsAnyIssuer(file: KeyFile): boolean {
  return file.address !== undefined || file.keys.some((key) => key['kty'] !== 'OKP');
}
