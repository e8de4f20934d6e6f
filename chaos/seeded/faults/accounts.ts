import type { SeededFault, Trial } from '../seeded-fault.ts';

const trialsBy = (name: string): readonly Trial[] => [
  { scenario: 'accounts', ground: 'processes', by: [name] },
];

/** Faults in the database logins that the vault creates, and in the files that programs get. */
export const accountFaults: readonly SeededFault[] = [
  {
    name: 'wrong-password-told',
    what: 'after a change, applications get a password that the database does not have',
    patches: [
      {
        file: 'plugins/account-rotation/rotating-account',
        search: 'login: next,\n    rotatedAtMs: nowMs,',
        replacement:
          'login: { ...next, password: next.password.slice(1) },\n    rotatedAtMs: nowMs,',
      },
    ],
    trials: trialsBy('never-refused'),
  },
  {
    name: 'logins-stay',
    what: 'some logins stay at the database when their leases end',
    patches: [
      {
        file: 'plugins/engines/database/login-lease',
        search: 'await database.dropLogin(lease.username, statements, limit(), lease.location);',
        replacement:
          'if (/[02468]$/.test(lease.username))\n            await database.dropLogin(lease.username, statements, limit(), lease.location);',
      },
    ],
    trials: trialsBy('logins-in-book'),
  },
  {
    name: 'turns-not-passed-on',
    what: 'a password that comes after another one never gets its turn',
    patches: [
      {
        file: 'plugins/account-rotation/order/rotation-order',
        search: 'found.isPlanned ? found.account.dueAtMs : nowMs',
        replacement: 'found.isPlanned ? found.account.dueAtMs : 0',
      },
    ],
    trials: trialsBy('chain-followed'),
  },
  {
    name: 'plugin-writes-lost',
    what: 'an external plug-in can store a key only once',
    patches: [
      {
        file: 'plugins/external/host/callbacks',
        search: 'storage.put(area, pathOf(entry.key), entry.value)',
        replacement:
          '(storage.has(area, pathOf(entry.key)) ? undefined : storage.put(area, pathOf(entry.key), entry.value))',
      },
    ],
    trials: [{ scenario: 'plugins', ground: 'processes', by: ['plugins-sound'] }],
  },
  {
    name: 'files-written-in-place',
    what: 'the agent writes over files, so that programs find half of them',
    patches: [
      {
        file: 'delivery/files/write-file',
        search: 'await replace(path, file, before, warn);',
        replacement: `if (before === undefined) await replace(path, file, before, warn);
  else {
    const handle = await open(path, constants.O_WRONLY | constants.O_TRUNC);
    const text = Buffer.from(file.content);
    for (let at = 0; at < text.length; at += 64) await handle.write(text.subarray(at, at + 64));
    await handle.close();
  }`,
      },
    ],
    trials: [{ scenario: 'files', ground: 'processes', by: ['files-delivered'] }],
  },
];
