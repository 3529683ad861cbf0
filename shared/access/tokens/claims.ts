/** The payload of a JWT. */
export type Claims = Readonly<Record<string, unknown>>;

/** Audience of the tokens that LTS makes. */
export const audience = 'lts';
/** Issuer of the tokens of sessions. Those of `lts token create` have none. */
export const loginIssuer = 'lts-login';

/** Reads the claims of a token without checking its signature. Undefined if the text is no JWT. */
export function unverifiedClaims(token: string): Claims | undefined {
  try {
    const claims: unknown = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
    return isObject(claims) ? claims : undefined;
  } catch {
    return undefined;
  }
}

/** Whether the token claims to be issued by an identity provider. */
export function isFromProvider({ iss }: Claims): boolean {
  return iss !== undefined && iss !== loginIssuer;
}

/** Returns a time claim such as `exp` in milliseconds since 1970 UTC, or 0 if the token lacks it. */
export function timeIn(claims: Claims, name: 'exp' | 'iat'): number {
  const seconds = claims[name];
  return typeof seconds === 'number' ? Math.round(seconds * 1_000) : 0;
}

/** Returns the texts of a claim that is a text or a list. */
export function textsOf(value: unknown): string[] {
  return [value].flat().filter((each) => typeof each === 'string');
}

/** Returns the claim at a path such as realm_access.roles. Names may have dots themselves, as kubernetes.io has. */
export function claimAt(claims: unknown, path: string): unknown {
  if (!isObject(claims)) return undefined;
  if (Object.hasOwn(claims, path)) return claims[path];
  for (const [name, inner] of Object.entries(claims)) {
    const found = path.startsWith(`${name}.`) ? claimAt(inner, path.slice(name.length + 1)) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns the paths of all claims that are lists, down to this depth. */
export function listPaths(claims: Claims, depth = 3): string[] {
  return Object.entries(claims).flatMap(([name, value]) => {
    if (Array.isArray(value)) return [name];
    return isObject(value) && depth > 1 ? listPaths(value, depth - 1).map((path) => `${name}.${path}`) : [];
  });
}

function isObject(value: unknown): value is Claims {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
