/** Matches a placeholder that the vault fills in itself, such as `{{password}}`. */
const PLACEHOLDER = /^\{\{\s*\w+\s*\}\}$/;
/** `scheme://user:password@rest`, or the same without a scheme as MySQL has it. */
const WITH_USER = /^((?:[\w+.:-]+:\/\/)?)([^\s:@/?#\\=]*:)?([^\s@/?#\\]*)(@[^@]*)$/;
const SECRET_NAME = /pass|pwd|secret|token|key|sig|auth|credential/i;

/**
 * Replaces the passwords and tokens in the address of a server. The rest stays readable, because approvers must see
 * where the vault will connect to. An address that drivers could read in several ways is replaced as a whole. Otherwise
 * a part of a password could remain, or the real host could hide in what looks like one.
 */
export function hideCredentials(address: string, digestOf: (text: string) => string): string {
  const hidden = (text: string) => (text === '' || PLACEHOLDER.test(text) ? text : digestOf(text));
  if (/['"\\]/.test(address)) return digestOf(address);
  // PostgreSQL also takes `host=db password=...`, where "&" separates nothing.
  const isKeywords = /^\s*\w+\s*=/.test(address);
  const parameter = isKeywords ? /((?:^|\s)\w+\s*=\s*)(\S*)/g : /([?&][^=?&#]*=)([^&]*)/g;
  const withoutSecrets = (text: string) =>
    text.replace(parameter, (all, name: string, value: string) =>
      SECRET_NAME.test(name) ? name + hidden(value) : all,
    );
  if (isKeywords || !address.includes('@')) return withoutSecrets(address);
  const [, scheme, user = '', password = '', rest = ''] = WITH_USER.exec(address) ?? [];
  if (scheme === undefined) return digestOf(address);
  return scheme + user + hidden(password) + withoutSecrets(rest);
}
