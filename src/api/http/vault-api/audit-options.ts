import { AUDIT_FILE_MODES } from '../../../vault/index.ts';
import type { Fields } from '../fields/fields.ts';

/** Options of which only Vault's default is obeyed. Ignoring one never exposes a secret, so it only causes a warning. */
const FIXED = [
  { name: 'log_raw', usual: /^(?:false|f|0|)$/i, why: 'secrets are hashed' },
  { name: 'hmac_accessor', usual: /^(?:true|t|1|)$/i, why: 'accessors are always hashed' },
  { name: 'elide_list_responses', usual: /^(?:false|f|0|)$/i, why: 'lists are always recorded' },
];

/** Reads the mode of an audit device (0: the default), and warns about each option that has no effect. */
export function auditOptions(options: Fields) {
  const ignored = FIXED.filter(({ name, usual }) => !usual.test(options.text(name) ?? ''));
  const warnings = ignored.map(({ name, why }) => `${name} has no effect: ${why}`);
  const requested = options.text('mode') ?? '';
  const mode = AUDIT_FILE_MODES.find((allowed) => allowed === Number(`0o${requested}`)) ?? 0;
  if (requested !== '' && mode === 0)
    warnings.push('mode has no effect unless it is 0640, 0644, 0660 or 0664: the file gets 0600');
  return { mode, warnings };
}
