import { durationMs } from '../../../../src/lib/index.ts';
import type { Body, Deliberate } from '../../search/index.ts';
import type { Case } from './cases.ts';

const namesOf = (map: unknown) => Object.keys(map ?? {});

export const deliberate: readonly Deliberate<Case>[] = [
  {
    request: 'Changing a critical option that an SSH role sets',
    vault: 'allowed by default',
    ours: '400, unless `allowed_critical_options` names it',
    why: 'a request could replace a forced command',
    matches: ({ direction, about, message, input: { role } }) =>
      direction === 'we refuse' &&
      /these critical options/.test(message) &&
      namesOf(role['default_critical_options']).some((name) => name in about.body.critical_options),
  },
  {
    request: 'Adding a critical option to those that an SSH role sets',
    vault: "drops the role's",
    ours: 'keeps them',
    why: 'a request could drop a forced command',
    matches: ({ at, about, ours, vault, input: { role } }) =>
      namesOf(about.body?.critical_options).length > 0 &&
      namesOf(role['default_critical_options']).length > 0 &&
      at === 'options' &&
      vault.every((option: string) => ours.includes(option)),
  },
  {
    request: 'An SSH role with `default_user` but no `allowed_users`',
    vault: 'signs for nobody',
    ours: 'signs for that user, unless the role was imported',
    why: 'the role names the user',
    matches: ({ direction, vaultMessage, input: { role } }) =>
      direction === 'we allow' &&
      !role['allowed_users'] &&
      Boolean(role['default_user']) &&
      /any principals/.test(vaultMessage),
  },
  {
    request: 'A template in an SSH role that has no usable value for the caller',
    vault: 'refuses the request',
    ours: 'leaves that entry out',
    why: 'it allows nobody, and the other entries allow only what they say',
    matches: ({ direction, vaultMessage }) =>
      direction === 'we allow' && /template.*rendered/.test(vaultMessage),
  },
  {
    request: '`lookup` of a host in `exclude_cidr_list`',
    vault: 'lists the role',
    ours: 'leaves it out',
    why: 'the role has no passwords for that host',
    matches: ({ label, ours, input: { role } }) =>
      label === 'roles of the host' && ours.length === 0 && Boolean(role['exclude_cidr_list']),
  },
  {
    request:
      'In SSH: an indented key, the key type `ecdsa`, an address as a network, spaces in a list of networks, an empty `not_before_duration`, or `algorithm_signer` without RSA',
    vault: '400, or no backdating',
    ours: 'accepted, or the default',
    why: 'each has only one meaning',
    matches: ({ label, at, direction, about, vault, vaultMessage, input }) => {
      const role: Body = input.role;
      if (at === 'from') return role['not_before_duration'] === '';
      const networks = [role['cidr_list'], role['exclude_cidr_list']].filter(Boolean).join();
      const isLoose = /(?:^|,)10\.1\.2\.3(?:,|$)| |,,|^,|,$/.test(networks);
      if (label === 'roles of the host') return isLoose && vault.length === 0;
      return (
        direction === 'we allow' &&
        ((/public_key/.test(vaultMessage) && about.key?.form === 'indented') ||
          (/algorithm/.test(vaultMessage) && about.body?.key_type === 'ecdsa') ||
          (/CIDR/.test(vaultMessage) && isLoose) ||
          (/signature algorithm/.test(vaultMessage) &&
            'authority' in input &&
            input.authority !== 'rsa'))
      );
    },
  },
  {
    request: "A template's value with a comma or outer spaces, in an SSH role",
    vault: 'is split and trimmed',
    ours: 'only with `allow_commas_in_identity_templates`',
    why: 'a name such as `x,root` must not allow `root`',
    matches: ({ at, direction, about, ours, vault, message, input: { role } }) =>
      (direction === 'we refuse' || at === 'principals') &&
      ['lister', 'spaced'].includes(about.caller) &&
      String(role['allow_commas_in_identity_templates']) !== 'true' &&
      /metadata/.test(
        [role['allowed_users'], role['default_user'], role['allowed_domains']].join(),
      ) &&
      (at === 'principals'
        ? ours.every((name: string) => vault.includes(name.trim()))
        : /principal/.test(message)),
  },
  {
    request: 'An SSH request with `ttl=0`',
    vault: "gets the mount's default",
    ours: "gets the role's `ttl`",
    why: 'zero means that it is not set',
    matches: ({ at, direction, about, ours, vaultMessage, input: { role } }) =>
      [0, ''].includes(about.body?.ttl) &&
      ((at === 'to' && ours * 1000 <= Date.now() + (durationMs([role['ttl']].join()) ?? 0)) ||
        (direction === 'we allow' && /ttl/.test(vaultMessage))),
  },
];
