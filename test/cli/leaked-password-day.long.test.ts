import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readLocalPostgres, removeLocalPostgres } from '../../src/cli/local-cluster/index.ts';
import { Reader } from '../harness/manual/reader.ts';
import { samplesOf } from '../harness/manual/samples.ts';
import { hasPostgres } from '../harness/servers/postgres.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

/** Additional tools that the page needs. */
const TOOLS = ['setpriv', 'date', 'id'];

it.runIf(hasPostgres)(
  'both people of the game day for a leaked password complete it as its page describes',
  async () => {
    const page = readFileSync('docs/guides/game-days/keys-and-backups.md', 'utf8');
    const [prepare = '', tryLogin = '', answer = ''] = samplesOf(page).map(({ text }) => text);
    expect([prepare, tryLogin, answer].map((text) => text.split(' ')[0])).toEqual([
      'strongroom',
      'while',
      'strongroom',
    ]);
    await using reader = await Reader.start(temporaryFolder());
    const { folder } = reader;
    const data = join(folder, '.strongroom');
    try {
      for (const tool of TOOLS) link(folder, tool, `/usr/bin/${tool}`);
      expect(await reader.follow(sample(prepare))).toEqual([]);
      const { port = 0, programs = '' } = readLocalPostgres(data) ?? {};
      link(folder, 'psql', join(programs, 'psql'));
      const known = (text: string) =>
        text.replaceAll('USERNAME', '"$PGUSER"').replaceAll('PORT', String(port));
      const once = /psql .*?(?=; do)/.exec(tryLogin)?.[0] ?? '';
      expect(await reader.follow(sample(known(once)))).toEqual([]);
      expect(await reader.follow(sample(known(answer)))).toEqual([]);
      // It ends because the login is refused.
      expect(await reader.follow(sample(known(tryLogin)))).toEqual([]);
    } finally {
      await removeLocalPostgres(data);
    }
  },
);

function sample(text: string): string {
  return `\`\`\`sh\n${text.trimEnd()}\n\`\`\`\n`;
}

function link(folder: string, tool: string, path: string): void {
  const place = join(folder, '..', 'tools', tool);
  if (!existsSync(place)) symlinkSync(path, place);
}
