import { describe, expect, test } from 'vitest';
import { type FilesInput, type FilesOutput, filesDelivered } from '../../checkers/agent-files.ts';
import { Scribe, verdict } from './evidence.ts';

class Story extends Scribe<FilesInput, FilesOutput> {
  finds(found: 'none' | 'half' | number, program = 1): this {
    const output =
      typeof found === 'number'
        ? ({ kind: 'found', state: 'whole', number: found } as const)
        : ({ kind: 'found', state: found } as const);
    return this.ok(program, 'told', { kind: 'read' }, output);
  }

  ends(inVault: number, inFile: number | undefined, program = 1): this {
    return this.ok(program, 'read', { kind: 'compare' }, { kind: 'compared', inVault, inFile });
  }

  hasLogins(answer: 'accepted' | 'refused', atServer: number, leases: number): this {
    const output = { kind: 'logins', answer, atServer, leases } as const;
    return this.ok(9, 'read', { kind: 'compare-logins' }, output);
  }
}

const judged = ({ entries }: Story) => verdict(filesDelivered, entries);

describe('the checker of files that an agent writes', () => {
  test('accepts files that are updated late but are current in the end', async () => {
    const story = new Story().finds('none').finds(1).finds(1).finds(3).finds('none', 2).finds(7, 2);
    expect(await judged(story.ends(3, 3).ends(7, 7, 2).hasLogins('accepted', 1, 1))).toBe('ok');
  });

  test.each([
    ['half a file', new Story().finds(1).finds('half').ends(1, 1), 'half a file'],
    ['a file that is gone', new Story().finds(1).finds('none').ends(1, 1), 'it is gone'],
    ['an old secret', new Story().finds(1).ends(2, 1), 'has value 1, and the vault has 2'],
    ['no secret', new Story().finds(1).ends(2, undefined), 'has value none'],
    [
      'a login that is over',
      new Story().finds(1).ends(1, 1).hasLogins('refused', 1, 1),
      'does not work',
    ],
    [
      'a login that stays',
      new Story().finds(1).ends(1, 1).hasLogins('accepted', 2, 1),
      '2 logins at the',
    ],
  ])('detects %s', async (_, story, why) => {
    expect(await judged(story)).toContain(why);
  });

  test('proves nothing if the files were not read at the end', async () => {
    expect(await judged(new Story().finds(1))).toBe('undecided');
  });
});
