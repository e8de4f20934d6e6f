import { expect, it } from 'vitest';
import { ABSENT, Ledger } from '../../operators/ledger.ts';

const at = (ledger: Ledger, name: string, revision: number, isRevocable = false) =>
  [...ledger.possible({ name, isRevocable }, revision)].sort();

it('a restore allows only the values of its snapshot, even for a write that was acknowledged during it', () => {
  const ledger = new Ledger();
  ledger.write('old', '1')(5);
  const restored = ledger.restore(5);
  ledger.write('old', '2')(11);
  ledger.write('new', '1')(12);
  restored(20);
  expect([at(ledger, 'old', 20), at(ledger, 'new', 20)]).toEqual([['1'], [ABSENT]]);
  // A backup from the middle may not lack the record.
  expect(at(ledger, 'old', 15)).toEqual(['1', '2']);
});

it('a restore undoes neither the revocation nor the renewal of a token, and ends newer tokens', () => {
  const ledger = new Ledger();
  ledger.write('revoked', '1')(1);
  ledger.write('renewed', '1')(2);
  ledger.write('revoked', ABSENT)(3);
  ledger.write('renewed', '2')(4);
  ledger.write('newer', '1')(5);
  ledger.restore(2)(9);
  expect(['revoked', 'renewed', 'newer'].map((name) => at(ledger, name, 9, true))).toEqual([
    [ABSENT],
    ['2'],
    [ABSENT],
  ]);
});

it('a request without a response may take effect until its round ends', () => {
  const ledger = new Ledger();
  ledger.write('a', '1');
  ledger.restore(1);
  ledger.write('a', '2')(4);
  ledger.settle(6);
  ledger.write('a', '3')(8);
  expect([at(ledger, 'a', 6), at(ledger, 'a', 8)]).toEqual([['1', '2', ABSENT], ['3']]);
});

it('a recovery may lose only the writes that its survivors lacked', () => {
  const ledger = new Ledger();
  for (const revision of [1, 2, 3]) ledger.write('a', String(revision))(revision);
  ledger.settle(9, 2);
  expect(at(ledger, 'a', 9)).toEqual(['2', '3']);
});
