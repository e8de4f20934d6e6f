import { useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { useResponse } from '../components/use-response.ts';
import { NewKmipRole } from '../engines/kmip-roles.tsx';
import { allPages, KmipScope } from '../engines/kmip-scope.tsx';
import { mayWrite, type Offered } from '../engines/offered.ts';
import { OfferedList } from '../engines/offered-list.tsx';
import { Start } from '../engines/start.tsx';
import { reachableMounts } from '../secret/location.ts';
import { EngineSettings } from '../settings/links.tsx';

/** The scopes in which databases and storage systems store their keys. */
export function KmipPage({ path }: PageProps) {
  const at = path.lastIndexOf('/');
  return at > 0 ? <KmipScope mount={path.slice(0, at)} scope={path.slice(at + 1)} /> : <Scopes />;
}

function Scopes() {
  const [loaded] = useResponse(readScopes, []);
  const [isAdding, setAdding] = useState(false);
  const {
    scopes = [],
    mounts = [],
    mayAdd = false,
  } = loaded.kind === 'failed' ? {} : (loaded.value ?? {});
  return (
    <>
      <PageHead title="KMIP">
        {mayAdd && scopes.length > 0 && (
          <button type="button" class="strong" onClick={() => setAdding(true)}>
            New scope
          </button>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind === 'here' && scopes.length === 0 && (
        <Start
          title="Hold the keys of databases and storage"
          button={mayAdd ? 'New scope' : undefined}
          hasMounts={mounts.length > 0}
          onStart={() => setAdding(true)}
        >
          Each system gets a scope for its keys, and a certificate with which it connects. The nodes
          need a KMIP port in their configuration.
        </Start>
      )}
      {scopes.length > 0 && (
        <OfferedList
          folder="scope"
          title="Scopes"
          offered={scopes}
          action={({ mount, name }) => (
            <a
              class="button"
              aria-label={`Open ${name}`}
              href={addressOf('kmip', `${mount}/${name}`)}
            >
              Open
            </a>
          )}
        />
      )}
      <EngineSettings mounts={mounts} />
      {isAdding && (
        <NewKmipRole
          mounts={mounts}
          onClose={() => setAdding(false)}
          onDone={(path) => go(addressOf('kmip', path))}
        />
      )}
    </>
  );
}

async function readScopes() {
  const mounts = (await reachableMounts())
    .filter(({ type }) => type === 'kmip')
    .map(({ path }) => path);
  const added = mounts.length === 0 ? 'sys/mounts/kmip' : `${mounts[0]}/scope/new`;
  const rights = await capabilitiesAt([added, ...mounts.map((mount) => `${mount}/scope`)]);
  const scopes: Offered[] = [];
  for (const mount of mounts.filter((one) => may(rights, `${one}/scope`, 'list')))
    for (const { keys } of await allPages((after) => call('kmip.listScopes', { mount, after })))
      scopes.push(...keys.map((name) => ({ mount, name })));
  return { mounts, scopes, mayAdd: mayWrite(rights, added) };
}
