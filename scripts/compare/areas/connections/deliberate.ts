import type { Deliberate } from '../../search/index.ts';
import { inOrder, USERS } from './addresses.ts';
import type { Case } from './play.ts';

const valuesOf = ({ address }: Case, name: string) =>
  inOrder(address.parameters, address)
    .filter(([one]) => one === name)
    .map(([, value]) => value);
const sslmodeOf = (input: Case) =>
  valuesOf(input, 'sslrootcert').at(-1) === 'system'
    ? 'verify-full'
    : valuesOf(input, 'sslmode').at(-1) || 'prefer';
const isOtherServer = (label: string, at: string, { address }: Case) =>
  label === 'session' &&
  ['server', 'isSocket', 'hasTls'].includes(at) &&
  new Set(address.hosts).size > 1;

export const deliberate: readonly Deliberate<Case>[] = [
  {
    request: 'A PostgreSQL URL with two values for one parameter',
    vault: 'takes the first',
    ours: 'refuses it',
    why: '`psql` takes the last, so a reader could miss `sslmode=disable`',
    matches: ({ message }) => message.includes('has several values for'),
  },
  {
    request: 'A database URL with an `@` in its path, and no `{{password}}` before it',
    vault: 'takes it for a part of the database',
    ours: 'refuses it',
    why: 'if it ends a password, a read would show a part of that',
    matches: ({ message, input }) =>
      message.includes('its host is unclear') &&
      (input.address.login === 'address' || input.address.inQuery.includes('login')),
  },
  {
    request: "PostgreSQL's `tls_ca` without `sslmode=verify-ca` or `verify-full`",
    vault: 'accepts any certificate',
    ours: 'requires one of that CA',
    why: 'an impostor would get the login',
    matches: ({ label, at, message, input }) =>
      input.ca === 'wrong' &&
      !sslmodeOf(input).startsWith('verify') &&
      (/trusted CA|not (?:support|speak) TLS|ECONNREFUSED/.test(message) ||
        isOtherServer(label, at, input)),
  },
  {
    request: "PostgreSQL's `tls_ca` with `sslmode=disable` or `allow`, a socket, or several hosts",
    vault: "uses the first host's TLS settings for all, which fails if it has none",
    ours: "follows `sslmode`, and each host's name",
    why: 'TLS is only left out at a socket, or with `disable`',
    matches: ({ label, at, direction, input }) =>
      input.ca !== 'none' &&
      ((direction === 'we allow' &&
        (['disable', 'allow'].includes(sslmodeOf(input)) ||
          input.address.hosts.includes('socket'))) ||
        ((direction === 'we allow' || isOtherServer(label, at, input)) &&
          (input.address.hosts.includes('socket') ||
            (sslmodeOf(input) === 'verify-full' &&
              input.address.hosts[0] === 'tls by name' &&
              input.address.hosts.includes('tls'))))),
  },
  {
    request: '`sslmode=allow`',
    vault: 'first connects without TLS',
    ours: 'first connects with TLS',
    why: 'statements may contain passwords',
    matches: ({ at, ours, input }) =>
      at === 'hasTls' && ours === true && sslmodeOf(input) === 'allow',
  },
  {
    request: "Punctuation in a database's `username` or `password`",
    vault: 'may fail to log in, because it inserts them into the address',
    ours: 'sends them as they are',
    why: 'they cannot change the address',
    matches({ direction, input: { address, fields } }) {
      const isInUrl = address.syntax !== 'keywords' && !address.inQuery.includes('login');
      const isEscapedRightly =
        isInUrl && ![true, 'true'].includes(Object(fields)['disable_escaping']);
      return (
        direction === 'we allow' &&
        address.login === 'fields' &&
        !isEscapedRightly &&
        /\W/.test(USERS[address.user])
      );
    },
  },
];
