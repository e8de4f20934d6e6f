import type { Payload } from '../../lib/index.ts';

/**
 * Without `allowed_users`, Vault signs for nobody, whereas our roles allow their default user. The list "," allows
 * nobody in both products, so the role keeps its meaning here, in earlier releases, and after an export.
 */
export function importedSshRole(role: Payload): Payload {
  const signsUsers = role['key_type'] === 'ca' && role['allow_user_certificates'] === true;
  const users = role['allowed_users'];
  const hasList = typeof users === 'string' && users.trim() !== '';
  return signsUsers && role['default_user'] && !hasList ? { ...role, allowed_users: ',' } : role;
}
