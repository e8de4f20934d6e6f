import { randomBytes } from 'node:crypto';
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect } from 'vitest';
import { requirement } from '../../harness/requirements.ts';
import { hasMariadb, startMariadb } from '../../harness/servers/mariadb.ts';
import { ServerFolder } from '../../harness/servers/own-server.ts';
import { systemFile } from '../../harness/system-files.ts';
import type { Deployment, Program } from './deployment.ts';

const PLUGIN = systemFile('/usr/lib/mysql/plugin/hashicorp_key_management.so');

export const hasKeyPlugin =
  hasMariadb &&
  requirement(
    "MariaDB's key plug-in",
    existsSync(PLUGIN),
    'install mariadb-plugin-hashicorp-key-management',
  );

/** MariaDB with encrypted tables and an encrypted redo log, whose key is a KV secret. */
export async function startEncryptedMariadb(deployment: Deployment): Promise<Program> {
  const { url, caFile, stack, write, tokenFor } = deployment;
  const newKey = () => write('mariadb/data/1', { data: { data: randomBytes(32).toString('hex') } });
  const folder = stack.use(new ServerFolder('mariadb-keys'));
  copyFileSync(caFile, folder.file('ca.pem'));
  folder.give();
  await write('sys/mounts/mariadb', { type: 'kv-v2' });
  await newKey();
  let token = await tokenFor('mariadb');
  const tokenFlag = () => `--hashicorp-key-management-token=${token}`;
  const database = stack.use(
    await startMariadb([
      `--plugin-dir=${dirname(PLUGIN)}`,
      '--plugin-load-add=hashicorp_key_management',
      `--hashicorp-key-management-vault-url=${url}/v1/mariadb`,
      `--hashicorp-key-management-vault-ca=${folder.file('ca.pem')}`,
      tokenFlag(),
      '--innodb-encrypt-tables=FORCE',
      '--innodb-encrypt-log=ON',
      `--log-error=${folder.file('log.err')}`,
    ]),
  );
  await database.query('CREATE DATABASE bank');
  const tables: string[] = [];

  /** Only a start empties the plug-in's cache of keys. */
  async function restart(): Promise<void> {
    await database.kill();
    await database.start([tokenFlag()]);
  }
  async function addTable(): Promise<void> {
    const table = `bank.t${tables.length}`;
    await database.query(`CREATE TABLE ${table} AS SELECT '${table}' AS name`);
    tables.push(table);
  }

  return {
    async expectWorking() {
      await addTable();
      await restart();
      for (const name of tables)
        expect(await database.query(`SELECT name FROM ${name}`)).toEqual([{ name }]);
    },
    async expectRevocation() {
      await write('auth/token/revoke', { token });
      await expect(restart()).rejects.toThrow('The server has ended');
      expect(readFileSync(folder.file('log.err'), 'utf8')).toContain('permission denied');
      token = await tokenFor('mariadb');
      await restart();
    },
    async expectRotation() {
      await newKey();
      await restart();
      await addTable();
      const versions = await database.query(
        'SELECT min_key_version AS version FROM information_schema.innodb_tablespaces_encryption WHERE name = ?',
        [tables.at(-1)?.replace('.', '/')],
      );
      expect(versions).toEqual([{ version: 2 }]);
    },
  };
}
