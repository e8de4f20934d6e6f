import { useState } from 'preact/hooks';
import { GrantAccess } from '../access/grant-access.tsx';
import { allowedOf } from '../components/call.ts';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { ConnectDatabase } from '../engines/connect-database.tsx';
import {
  credentialsPath,
  DatabaseLogin,
  type DatabaseRole,
  getLogin,
  type IssuedLogin,
} from '../engines/database-login.tsx';
import { DYNAMIC_ROLES, enginesWith, STATIC_ROLES } from '../engines/offered.ts';
import { OfferedButton, OfferedList } from '../engines/offered-list.tsx';
import { Start } from '../engines/start.tsx';
import { EngineSettings } from '../settings/links.tsx';

/** Logins for databases, which the vault creates on request and removes again. */
export function DatabasesPage() {
  const [loaded, again] = useResponse(readDatabases, []);
  const [isConnecting, setConnecting] = useState(false);
  const [issued, setIssued] = useState<IssuedLogin | undefined>(undefined);
  const [granted, setGranted] = useState<DatabaseRole | undefined>(undefined);
  const { isDoing, error, run } = useAction();
  const { mounts, offered, mayAdd, mayGrant } =
    loaded.kind === 'failed' ? NONE : (loaded.value ?? NONE);
  const rolesOf = (title: string, isStatic: boolean) => {
    const roles = offered.filter((role) => role.isStatic === isStatic);
    if (roles.length === 0) return null;
    return (
      <OfferedList
        folder={(isStatic ? STATIC_ROLES : DYNAMIC_ROLES).folder}
        title={title}
        offered={roles}
        action={(offer) => (
          <span class="buttons">
            <OfferedButton
              text="Get credentials"
              name={offer.name}
              isDoing={isDoing}
              onClick={() => run(async () => setIssued(await getLogin({ ...offer, isStatic })))}
            />
            {mayGrant && (
              <OfferedButton
                text="Grant access"
                name={offer.name}
                onClick={() => setGranted({ ...offer, isStatic })}
              />
            )}
          </span>
        )}
      />
    );
  };
  return (
    <>
      <PageHead title="Databases">
        {mayAdd && offered.length > 0 && (
          <button type="button" onClick={() => setConnecting(true)}>
            Connect a database
          </button>
        )}
      </PageHead>
      <Problem error={loaded.kind === 'failed' ? loaded.error : error} />
      {loaded.kind === 'here' && offered.length === 0 && (
        <Start
          title="Database credentials on demand"
          button={mayAdd ? 'Connect a database' : undefined}
          hasMounts={mounts.length > 0}
          onStart={() => setConnecting(true)}
        >
          The vault creates database credentials on request, and revokes them after an hour.
        </Start>
      )}
      {rolesOf('Roles', false)}
      {rolesOf('Static roles', true)}
      <EngineSettings mounts={mounts} />
      {isConnecting && (
        <ConnectDatabase mount={mounts[0]} onClose={() => setConnecting(false)} onDone={again} />
      )}
      {granted !== undefined && (
        <GrantAccess
          path={credentialsPath(granted)}
          onClose={() => setGranted(undefined)}
          onDone={() => showToast('Access granted. It applies immediately')}
        />
      )}
      {issued !== undefined && (
        <DatabaseLogin login={issued} onClose={() => setIssued(undefined)} />
      )}
    </>
  );
}

const NONE = { mounts: [], offered: [], mayAdd: false, mayGrant: false };

async function readDatabases() {
  const [dynamic, permanent, allowed] = await Promise.all([
    enginesWith(DYNAMIC_ROLES),
    enginesWith(STATIC_ROLES),
    allowedOf(['policy.put']),
  ]);
  const offered: readonly DatabaseRole[] = [
    ...dynamic.offered.map((role) => ({ ...role, isStatic: false })),
    ...permanent.offered.map((role) => ({ ...role, isStatic: true })),
  ];
  return { ...dynamic, offered, mayGrant: allowed.length > 0 };
}
