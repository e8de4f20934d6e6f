import { describe, expect, test } from 'vitest';
import {
  type CertificateInput,
  type CertificateOutput,
  reportedRevocations,
  serialsUnique,
} from '../../checkers/certificates.ts';
import { Scribe, verdict } from './evidence.ts';

const LISTED = { listed: 1_000 };

class Story extends Scribe<CertificateInput, CertificateOutput> {
  issues(serial: string): this {
    return this.ok(1, 'write', { kind: 'issue', name: 'a.example' }, { kind: 'issued', serial });
  }

  revokes(serial: string): this {
    return this.ok(1, 'write', { kind: 'revoke', serial }, { kind: 'revoked' });
  }

  hears(serial: string, status: 'good' | 'revoked' | 'unknown'): this {
    const input = { kind: 'ask', serial, node: 'voter-1' } as const;
    return this.ok(2, 'read', input, { kind: 'status', status });
  }

  lists(...serials: readonly string[]): this {
    return this.ok(2, 'read', { kind: 'list', node: 'west-1' }, { kind: 'serials', serials });
  }

  stores(...serials: readonly string[]): this {
    return this.ok(9, 'read', { kind: 'all' }, { kind: 'serials', serials });
  }
}

describe('the checker of serial numbers', () => {
  const judged = ({ entries }: Story) => verdict(serialsUnique, entries, LISTED);

  test('accepts unique numbers that are stored', async () => {
    expect(await judged(new Story().issues('1a').issues('2b').stores('0', '1a', '2b'))).toBe('ok');
  });

  test('rejects a duplicate number and a missing one', async () => {
    expect(await judged(new Story().issues('1a').issues('1a').stores('1a'))).toBe(
      'tried: two certificates have the number 1a (2)',
    );
    expect(await judged(new Story().issues('1a').stores('2b'))).toBe(
      'tried: certificate 1a was issued and is gone (1)',
    );
  });

  test('proves nothing if the stored certificates were not read', async () => {
    expect(await judged(new Story().issues('1a'))).toBe('undecided');
  });
});

describe('the checker of revocations', () => {
  const judged = ({ entries }: Story) => verdict(reportedRevocations, entries, LISTED);
  const revoked = () => new Story().issues('1a').hears('1a', 'good').lists().revokes('1a');

  test('accepts revocations that OCSP reports at once and the list reports in time', async () => {
    const story = revoked().hears('1a', 'revoked').lists().wait(1_000).lists('1a');
    expect(await judged(story)).toBe('ok');
  });

  test('rejects a node that does not know of a revocation in time', async () => {
    expect(await judged(revoked().hears('1a', 'good'))).toBe(
      'tried: 1a was revoked, and voter-1 says "good" by OCSP (2)',
    );
    expect(await judged(revoked().hears('1a', 'revoked').wait(1_000).lists())).toBe(
      'tried: 1a was revoked more than 1000 ms before, and is not in the list of west-1 (2)',
    );
  });

  test('rejects a revocation that nobody requested, and a certificate that a node does not know', async () => {
    const issued = () => new Story().issues('1a');
    expect(await judged(issued().hears('1a', 'revoked'))).toContain('nobody had revoked 1a');
    expect(await judged(issued().lists('1a'))).toContain('nobody had revoked it');
    expect(await judged(issued().hears('1a', 'unknown'))).toContain('does not know 1a');
  });

  test('accepts either state for a revocation whose response was lost', async () => {
    const lost = () => new Story().maybe(1, 'write', { kind: 'revoke', serial: '1a' });
    const rest = (story: Story) =>
      story.revokes('2b').hears('2b', 'revoked').wait(2_000).lists('2b');
    expect(await judged(rest(lost().hears('1a', 'revoked')))).toBe('ok');
    expect(await judged(rest(lost().hears('1a', 'good')))).toBe('ok');
  });

  test('proves nothing when nothing was revoked', async () => {
    expect(await judged(new Story().issues('1a').hears('1a', 'good').lists())).toBe('undecided');
  });
});
