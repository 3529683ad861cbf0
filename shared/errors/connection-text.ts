/** Shortens the gRPC library's text about a failed connection, and explains what it says about TLS. */
export function connectionText(details: string): string {
  return tlsText(details) ?? shortened(details);
}

/** Describes the TLS problem of a connection. Undefined if none is known. */
export function tlsText(details: string): string | undefined {
  if (/wrong version number|packet length too long/.test(details))
    return 'it speaks plain text, not TLS (see --access)';
  if (/self-signed certificate|unable to (get|verify)|certificate (signature failure|has expired)/.test(details))
    return `its certificate is not accepted with the given access folder: ${/(certificate|unable)[^.]*/.exec(details)?.[0]}`;
  if (/alert certificate required/.test(details))
    return 'it wants a certificate, and the access folder has none; make one with "lts access renew" or "lts token create --out"';
  return /Last error: (Failed to connect \(|read ECONNRESET)/.test(details)
    ? 'it closes the connection; if it uses TLS, name an access folder of its authority (see --access)'
    : undefined;
}

function shortened(details: string): string {
  return details
    .replace(/\.?\s*Resolution note:\s*$/, '')
    .replace(/\.?\s*Last error:\s*(?:null|undefined)?\.?\s*$/, '')
    .replace(/\.\s*$/, '');
}
