import { changeOf, defineOperation, type Operation, revision } from '../../../vault/index.ts';
import { type DirectoryRules, fields, ldapConfig, reached, requireValid } from './config.ts';

/** `ldap.test`: a form can try its settings before it saves them. Nothing is stored, here or in the directory. */
export function testOperation(rules: DirectoryRules): Operation {
  return defineOperation({
    name: 'ldap.test',
    summary: 'Connects to a directory with settings that are not saved yet, and looks up a user',
    pathTemplate: 'sys/auth-test/ldap',
    capability: 'update',
    needsSudo: () => true,
    request: {
      ...changeOf(fields),
      user: { type: 'string', max: 256, about: 'A user to look up; "": only connect' },
      password: {
        type: 'string',
        sensitive: true,
        max: 1024,
        about: "The user's password, to test the whole login",
      },
    },
    response: {
      revision,
      dn: { type: 'string', about: "The user's DN" },
      name: { type: 'string', about: 'The name that the vault would use' },
      groups: { type: { list: 'string' }, about: "The user's groups" },
    },
    run: {
      kind: 'procedure',
      async handle(c, { user, password, ...request }) {
        const config = ldapConfig.draft(request);
        await requireValid(config, rules.isLenient);
        // Imported on demand, so a node starts without this library.
        const { trySettings } = await import('./try-settings.ts');
        const tried = reached(c.egress, { ...config, isOutsideOnly: c.namespace.path !== '' });
        return (await trySettings(c, tried, user.trim(), password)) ?? {};
      },
    },
  });
}
