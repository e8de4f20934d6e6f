import { describe, expect, it } from 'vitest';
import {
  requirePlainNames,
  requirePlainNode,
} from '../../../../src/server/members/joining/plain-names.ts';

const bad = ['a\nb', 'é', 'A', '-', 'x'.repeat(65), '\u001b[31m'];

describe('a join token', () => {
  it('is refused for a name or region that tables, logs and labels could not show', () => {
    for (const text of bad) {
      expect(() => requirePlainNames({ region: text, name: '' })).toThrow(/node or region/);
      expect(() => requirePlainNames({ region: 'eu', name: text })).toThrow(/node or region/);
    }
    requirePlainNames({ region: '', name: '' });
    requirePlainNames({ region: 'eu-west_1', name: 'node.2' });
  });
});

describe('a node that joins', () => {
  const node = { name: 'node-2', metricsAddress: '10.0.0.2:9100', version: '0.1.0' };

  it('with a name, version or address that others could not show is refused', () => {
    for (const name of [...bad, '']) {
      expect(() => requirePlainNode({ ...node, name })).toThrow(/its name/);
    }
    for (const text of ['a b', 'a\n', '\u001b']) {
      expect(() => requirePlainNode({ ...node, version: text })).toThrow(/printable/);
      expect(() => requirePlainNode({ ...node, metricsAddress: text })).toThrow(/printable/);
    }
    requirePlainNode(node);
    requirePlainNode({ ...node, metricsAddress: '' });
  });
});
