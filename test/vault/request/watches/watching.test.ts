import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { StrongroomError } from '../../../../src/lib/index.ts';
import { kvEngine } from '../../../../src/plugins/engines/index.ts';
import { watchForNode } from '../../../../src/vault/index.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';

let v: VaultFixture;
beforeEach(async () => {
  v = await startVault();
});
afterEach(() => v[Symbol.asyncDispose]());

function watch(...asked: Parameters<typeof watchRequest>) {
  return v.vault.watch(watchRequest(...asked));
}

function watchRequest(
  afterRevision: number,
  signal: AbortSignal,
  mount = 'secret',
  token = v.rootToken,
) {
  return {
    namespace: '',
    token,
    mount,
    path: '',
    afterRevision,
    consistency: undefined,
    correlationId: 'test',
    remoteAddress: '192.0.2.1',
    signal,
  };
}

/** The first changes of a watch, or the code of its failure. */
async function watched(afterRevision: number, mount?: string, token?: string): Promise<unknown> {
  const stop = new AbortController();
  try {
    for await (const { events } of watch(afterRevision, stop.signal, mount, token))
      if (events.length > 0) return events.map((event) => event.path);
    return 'ended';
  } catch (error) {
    return (error as { code: string }).code;
  } finally {
    stop.abort();
  }
}

describe('a watch', () => {
  it('reports a secret whose linked value has changed, to a token without rights on the source', async () => {
    const [source, app] = [
      { mount: 'secret', path: 'db' },
      { mount: 'secret', path: 'app' },
    ];
    await v.call('kv.put', { ...source, data: json({ host: 'one' }) });
    await v.call('kv.allowLink', { ...source, to: ['app'] });
    await v.call('kv.put', { ...app, data: json({}), links: { host: 'db#host' } });
    const token = await v.tokenWith(
      'path "secret/+/app" { capabilities = ["read"] }\npath "secret/metadata/" { capabilities = ["list", "read"] }',
    );
    const { revision } = v.store;
    await v.call('kv.put', { ...source, data: json({ host: 'two' }) });
    expect(await watched(revision, 'secret', token)).toEqual(['app']);
  });

  it('reports its starting revision at once, so that one that is cut off before a change misses none', async () => {
    const stop = new AbortController();
    const shown = watch(0, stop.signal)[Symbol.asyncIterator]();
    const { revision } = v.store;
    expect((await shown.next()).value).toEqual({ events: [], revision });
    stop.abort();
    await v.call('kv.put', { mount: 'secret', path: 'a', data: json({}) });
    expect(await watched(revision)).toEqual(['a']);
  });
});

describe("a node's own watch of a mount", () => {
  it('ends when another one has taken its name', async () => {
    await v.call('namespace.mount', { path: 'team', type: 'kv' });
    await v.call('kv.put', { mount: 'team', path: 'a', data: json({}) });
    const asked = { namespace: '', path: 'team', afterRevision: 0 };
    const { signal } = new AbortController();
    const shown = watchForNode(v.backend, [kvEngine()], { ...asked, signal });
    await shown.next();
    await v.call('namespace.unmount', { path: 'team' });
    await v.call('namespace.mount', { path: 'team', type: 'kv' });
    // Its secrets were deleted with it.
    expect((await shown.next()).value).toMatchObject({ events: [{ path: 'a' }] });
    await expect(shown.next()).rejects.toMatchObject({ code: 'mount.not-found' });
  });
});

describe('a watch of a path that was split elsewhere', () => {
  it('reports changes in the mount that it leads to', async () => {
    await v.call('namespace.mount', { path: 'team/kv', type: 'kv' });
    const { revision } = v.store;
    await v.call('kv.put', { mount: 'team/kv', path: 'a/b', data: json({}) });
    const stop = new AbortController();
    const asked = { ...watchRequest(revision, stop.signal, 'team'), path: 'kv/a' };
    for await (const { events } of v.vault.watch(asked)) {
      if (events.length === 0) continue;
      expect(events).toMatchObject([{ path: 'a/b' }]);
      break;
    }
    stop.abort();
  });
});

describe('a watch of single secrets', () => {
  const put = (path: string) => v.call('kv.put', { mount: 'secret', path, data: json({}) });
  const asked = (token: string, ...paths: readonly string[]) => ({
    ...watchRequest(v.store.revision, new AbortController().signal, 'secret', token),
    paths,
  });
  const next = async (shown: AsyncIterator<{ readonly events: readonly { path: string }[] }>) => {
    for (;;) {
      const { value } = await shown.next();
      if (value.events.length > 0) return value.events.map((one: { path: string }) => one.path);
    }
  };

  it('needs only the right to read them, and reports no others', async () => {
    const token = await v.tokenWith('path "secret/data/app/*" { policy = "read" }');
    const paths = ['app/db', 'app/deep/one', 'other', 'app//none'];
    const shown = v.vault.watch(asked(token, ...paths))[Symbol.asyncIterator]();
    for (const path of ['app/x', 'other', 'app/db', 'app/db/below', 'app/deep/one'])
      await put(path);
    expect(await next(shown)).toEqual(['app/db', 'app/deep/one']);
    await shown.return?.();
  });

  it('is refused to a caller who may read none of them', async () => {
    const token = await v.tokenWith('path "secret/data/app/*" { policy = "read" }');
    const code = (...paths: readonly string[]) =>
      v.vault
        .watch(asked(token, ...paths))
        [Symbol.asyncIterator]()
        .next()
        .then(
          () => 'ok',
          (error: unknown) => (error as { code: string }).code,
        );
    expect(await code('other', 'none')).toBe('auth.permission-denied');
    expect(await code('other', 'app/db')).toBe('ok');
  });
});

describe('a watch without changes', () => {
  it('sends a progress message every two seconds, until its node is cut off', async () => {
    const stop = new AbortController();
    const shown = v.vault.watch(watchRequest(0, stop.signal))[Symbol.asyncIterator]();
    const { revision } = v.store;
    const word = { value: { events: [], revision }, done: false };
    expect(await shown.next()).toEqual(word);
    const later = shown.next();
    await new Promise((resolve) => setImmediate(resolve));
    v.clock.advance(2_000);
    expect(await later).toEqual(word);
    const last = shown.next();
    await new Promise((resolve) => setImmediate(resolve));
    v.set.cutOff = true;
    v.clock.advance(2_000);
    await expect(last).rejects.toMatchObject({ code: 'replication.stale' });
  });
});

describe('a watch that is refused', () => {
  it('is in the audit log like any request, with the caller and without the name of the secret', async () => {
    const token = await v.tokenWith('path "secret/data/*" { policy = "read" }');
    const refused = async (asked: object) => {
      v.audit.length = 0;
      const request = {
        ...watchRequest(0, new AbortController().signal),
        path: 'hidden',
        ...asked,
      };
      await expect(v.vault.watch(request)[Symbol.asyncIterator]().next()).rejects.toThrow(
        StrongroomError,
      );
      expect(JSON.stringify(v.audit)).not.toContain('hidden');
      return v.audit.map(({ type, fields }) => [
        type,
        fields['error'],
        fields['auth'] !== undefined,
      ]);
    };
    const denied = 'auth.permission-denied';
    const both = (error: string, isKnown: boolean) => [
      ['request', error, isKnown],
      ['response', error, isKnown],
    ];
    expect(await refused({ token })).toEqual(both(denied, true));
    expect(await refused({ token: 'srt.none' })).toEqual(both(denied, false));
    expect(await refused({ mount: 'none' })).toEqual(both('mount.not-found', true));
  });

  it('has one record, while an accepted one gets a second when it ends', async () => {
    v.audit.length = 0;
    const watch = v.vault.watch(watchRequest(0, new AbortController().signal));
    for await (const _ of watch) {
      expect(v.audit.map(({ type }) => type)).toEqual(['request']);
      break;
    }
    expect(v.audit.at(-1)).toMatchObject({
      type: 'response',
      fields: { operation: 'watch.watch', error: 'request.cancelled' },
    });
  });
});

describe('a watch whose mount is removed', () => {
  const put = (path: string, more = {}) =>
    v.call('kv.put', { mount: 'm', path, data: json({}) }, more);

  /** All events of a watch of the mount `m`, and its final result. */
  async function shownOf(namespace: string, meanwhile: () => Promise<unknown>, token?: string) {
    const stop = new AbortController();
    const paths: string[] = [];
    // The watch reports its progress from time to time.
    const passing = setInterval(() => v.clock.advance(1000), 1);
    const request = { ...watchRequest(0, stop.signal, 'm', token), namespace };
    try {
      const shown = v.vault.watch(request)[Symbol.asyncIterator]();
      await shown.next();
      await meanwhile();
      for (;;) {
        const { value, done } = await shown.next();
        if (done === true) return [...paths, 'ended'];
        paths.push(
          ...value.events.map(
            (event: { kind: string; path: string }) => `${event.kind} ${event.path}`,
          ),
        );
      }
    } catch (error) {
      return [...paths, (error as { code: string }).code];
    } finally {
      clearInterval(passing);
      stop.abort();
    }
  }

  it('reports the removal of its secrets and ends, even if another is mounted under the name', async () => {
    await v.call('namespace.mount', { path: 'm', type: 'kv' });
    await put('a');
    const shown = await shownOf('', async () => {
      await v.call('namespace.unmount', { path: 'm' });
      await v.call('namespace.mount', { path: 'm', type: 'kv' });
      await put('b');
    });
    expect(shown).toEqual(['purge a', 'mount.not-found']);
  });

  it('reports many secrets in messages of bounded size, and completes the revision with the last', async () => {
    await v.call('namespace.mount', { path: 'm', type: 'kv' });
    await Promise.all(Array.from({ length: 600 }, (_, i) => put(`p${i}`)));
    const { revision: before } = v.store;
    const stop = new AbortController();
    const shown = v.vault.watch(watchRequest(0, stop.signal, 'm'))[Symbol.asyncIterator]();
    await shown.next();
    await v.call('namespace.unmount', { path: 'm' });
    const parts = [await shown.next(), await shown.next(), await shown.next()].map(
      ({ value }) => [value.events.length, value.revision - before] as const,
    );
    stop.abort();
    expect(parts).toEqual([
      [256, 0],
      [256, 0],
      [88, 1],
    ]);
  });

  it('with its namespace ends with that reason, and not as if somebody had tampered', async () => {
    await v.call('namespace.create', { path: 'team' });
    await v.call('namespace.mount', { path: 'm', type: 'kv' }, { namespace: 'team' });
    const shown = await shownOf('team', async () => {
      await put('a', { namespace: 'team' });
      await v.call('namespace.delete', { path: 'team' });
      await v.call('namespace.create', { path: 'team' });
    });
    expect(shown).toEqual(['namespace.not-found']);
  });
});

describe('a watch that resumes', () => {
  it('after an existing revision reports what came after it', async () => {
    const put = (path: string) => v.call('kv.put', { mount: 'secret', path, data: json({}) });
    const { revision } = await put('a');
    await put('b');
    expect(await watched(Number(revision))).toEqual(['b']);
  });

  it('from before the keyring was rotated must read again, and gets no error about tampering', async () => {
    const { revision } = v.store;
    await v.call('kv.put', { mount: 'secret', path: 'a', data: json({}) });
    await v.rotateKeyring();
    expect(await watched(revision)).toBe('store.compacted');
    const after = v.store.revision;
    await v.call('kv.put', { mount: 'secret', path: 'b', data: json({}) });
    expect(await watched(after)).toEqual(['b']);
  });

  it('reports names that begin with a byte order mark unchanged', async () => {
    const { revision } = v.store;
    await v.call('kv.put', { mount: 'secret', path: 'a/\ufeffb', data: json({}) });
    expect(await watched(revision)).toEqual(['a/\ufeffb']);
  });

  it('for a missing mount learns that, if its caller may know', async () => {
    expect(await watched(0, 'none')).toBe('mount.not-found');
    const token = await v.tokenWith('path "*" { policy = "sudo" }');
    expect(await watched(0, 'none', token)).toBe('auth.permission-denied');
    const elsewhere = (who: string) =>
      v.vault
        .watch({ ...watchRequest(0, AbortSignal.abort(), 'secret', who), namespace: 'none' })
        [Symbol.asyncIterator]()
        .next()
        .catch((error: unknown) => (error as { code: string }).code);
    expect(await elsewhere(token)).toBe('auth.permission-denied');
    expect(await elsewhere(v.rootToken)).toBe('namespace.not-found');
  });

  it('after a revision that this cluster never had is refused, instead of staying silent until then', async () => {
    expect(await watched(v.store.revision + 1)).toBe('replication.unknown-revision');
  });
});

it("a node's own watch needs an existing namespace, and a mount that can be watched", async () => {
  const { signal } = new AbortController();
  const first = (namespace: string, path: string, engines = [kvEngine()]) =>
    watchForNode(v.backend, engines, { namespace, path, afterRevision: 0, signal }).next();
  await expect(first('other', 'secret')).rejects.toMatchObject({ code: 'namespace.not-found' });
  await expect(first('', 'other')).rejects.toMatchObject({ code: 'mount.not-found' });
  await expect(first('', 'secret', [])).rejects.toMatchObject({ code: 'mount.not-found' });
});
