import { useState } from 'preact/hooks';
import { changeMembers } from '../access/add.ts';
import { HeldPolicies } from '../access/held-policies.tsx';
import { identityHolder, loginHolder } from '../access/holders.ts';
import { factorsOf, type Invited, invite, randomPassword } from '../access/invitation.ts';
import { InviteLink } from '../access/invite-link.tsx';
import { Leaver } from '../access/leaver.tsx';
import { LOGIN_TYPES, unlessMissing } from '../access/logins.ts';
import { MayUse } from '../access/may-use.tsx';
import { NamesRow } from '../access/names-row.tsx';
import { nameOfHolder, suggestHolders } from '../access/suggest.ts';
import { allowedOf, call, capabilitiesAt, may, unlessDenied } from '../components/call.ts';
import { ConfirmButton } from '../components/confirm-button.tsx';
import { Dialog, FormDialog } from '../components/dialog.tsx';
import { CheckField } from '../components/field.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';

type Alias = ResponseFields<'identity.getEntity'>['aliases'][number];
type PersonDetails = Awaited<ReturnType<typeof load>>;

/** The page of a person, with what they may use and why. */
export function PersonPage({ path: id }: PageProps) {
  const [loaded, again] = useResponse(() => load(id), []);
  const [isLeaving, setLeaving] = useState(false);
  const details = loaded.kind === 'failed' ? undefined : loaded.value;
  const name = details === undefined ? '' : nameOfHolder(details.person);
  return (
    <>
      <PageHead title={name || 'Person'}>
        {details?.rights.remove === true && !details.person.disabled && (
          <button type="button" class="danger" onClick={() => setLeaving(true)}>
            Offboard
          </button>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {details !== undefined && <Opened {...details} onChange={again} />}
      {isLeaving && <Leaver id={id} name={name} onClose={() => setLeaving(false)} onDone={again} />}
    </>
  );
}

function Opened(props: PersonDetails & { readonly onChange: () => void }) {
  const { person, groups, rights, logins, resets, factors, onChange } = props;
  const [isLeaked, setLeaked] = useState(false);
  const [resetting, setResetting] = useState<Alias>();
  const [link, setLink] = useState<Invited>();
  const { isDoing, error, run } = useAction();
  const name = nameOfHolder(person);
  const teams = groups.filter(({ id }) => person.directGroupIds.includes(id));
  const policies = [
    ...person.policies.map((policy) => ({ name: policy, team: '' })),
    ...groups.flatMap((group) =>
      group.policies.map((policy) => ({ name: policy, team: group.name })),
    ),
    ...logins.flatMap(({ user, names }) =>
      names.map((one) => ({ name: one, team: '', login: user })),
    ),
  ];
  const removeFactor = (methodId: string) =>
    call('mfa.adminDestroy', { methodId, entityId: person.id }).then(onChange);
  const enable = () =>
    run(async () => {
      await call('identity.putEntityById', { id: person.id, disabled: false });
      onChange();
    });
  const change = (names: readonly string[], team: string) =>
    run(async () => {
      await changeMembers(team, (ids) =>
        names.includes(team) ? [...ids, person.id] : ids.filter((id) => id !== person.id),
      );
      showToast('Saved. The change applies immediately');
      onChange();
    });
  return (
    <>
      {person.disabled && (
        <Notice kind="warning">
          {name} is disabled and cannot log in.{' '}
          {rights.enable && (
            <button type="button" disabled={isDoing} onClick={enable}>
              Re-enable {name}
            </button>
          )}
        </Notice>
      )}
      <MayUse
        policies={policies}
        kind="person"
        name={name}
        holder={identityHolder('Entity', person.id)}
        onChange={onChange}
      />
      {logins.map(({ mount, user, names }) => (
        <HeldPolicies
          key={mount}
          label={`Policies of the login ${user}`}
          holder={loginHolder(mount, user)}
          names={names}
          onChange={onChange}
        />
      ))}
      <section>
        <h2>Teams</h2>
        {rights.join ? (
          <NamesRow
            label="Member of"
            placeholder="Type a team name"
            names={teams.map((team) => team.name)}
            suggest={(text) => suggestHolders('identity.listGroups', text)}
            onValue={change}
          />
        ) : (
          <p>{teams.map((team) => team.name).join(', ') || 'None'}</p>
        )}
        <Problem error={error} />
      </section>
      <section>
        <h2>Login methods</h2>
        <Table
          caption="Login methods"
          rows={person.aliases}
          keyOf={({ id }) => id}
          empty="No login methods yet."
          columns={[
            { title: 'Name', isName: true, show: (alias) => alias.name },
            { title: 'Method', show: (alias) => LOGIN_TYPES[alias.mountType] ?? alias.mountType },
            {
              title: '',
              isRight: true,
              show: (alias) =>
                rights.invite(alias) && (
                  <button type="button" onClick={() => setResetting(alias)}>
                    Reset password
                  </button>
                ),
            },
          ]}
        />
        {resets.map(({ login, expiresAtMs, mayCancel }) => (
          <Notice key={login.mount} kind="fact">
            A password reset for {login.user} is pending, and expires <When ms={expiresAtMs} />.{' '}
            {mayCancel && (
              <button
                type="button"
                onClick={() => run(() => call('userpass.cancelReset', login).then(onChange))}
              >
                Cancel the reset
              </button>
            )}
          </Notice>
        ))}
      </section>
      {factors.length > 0 && (
        <section>
          <h2>Second factor</h2>
          <Table
            caption="Second factor"
            rows={factors}
            keyOf={({ id }) => id}
            columns={[
              { title: 'Codes for', isName: true, show: (factor) => factor.name || factor.issuer },
              { title: 'State', show: ({ hasKey }) => (hasKey ? 'Has a key' : 'Not set up') },
              {
                title: '',
                isRight: true,
                show: ({ id, hasKey }) =>
                  hasKey &&
                  rights.removeFactor && (
                    <ConfirmButton
                      verb="Remove"
                      what="second factor"
                      onConfirm={() => removeFactor(id)}
                    >
                      Their codes stop working. If they need one to log in, reset their password
                      afterwards: the link then sets up a new key.
                    </ConfirmButton>
                  ),
              },
            ]}
          />
        </section>
      )}
      {resetting !== undefined && (
        <FormDialog
          title={`Reset the password of ${name}?`}
          button="Create link"
          onClose={() => setResetting(undefined)}
          onDone={onChange}
          onSubmit={async () => {
            const password = isLeaked ? randomPassword() : undefined;
            if (password) await call('userpass.putPassword', { ...loginOf(resetting), password });
            setLink(await invite(loginOf(resetting), person.id, password));
          }}
        >
          <p>
            You get a link with which they choose a new password. The current one works until then,
            and a login with it cancels the link. A second factor that they have is still required.
          </p>
          <CheckField
            label="End the current password now, because others may know it"
            isChecked={isLeaked}
            onValue={setLeaked}
          />
        </FormDialog>
      )}
      {link !== undefined && (
        <Dialog title="Password reset link" onClose={() => setLink(undefined)}>
          <InviteLink name={name} link={link} />
        </Dialog>
      )}
    </>
  );
}

async function load(id: string) {
  const person = await call('identity.getEntity', { id });
  const ids = [...new Set([...person.directGroupIds, ...person.inheritedGroupIds])];
  const paths = [userPath, passwordPath, resetPath].flatMap((pathOf) => person.aliases.map(pathOf));
  const entity = `identity/entity/id/${id}`;
  const leaver = `sys/leavers/${id}`;
  const destroy = 'identity/mfa/method/totp/admin-destroy';
  const [joining, groups, factors, found] = await Promise.all([
    allowedOf(['identity.putGroupByName']),
    Promise.all(ids.map((entityId) => call('identity.getGroup', { id: entityId }).catch(() => []))),
    factorsOf(id),
    capabilitiesAt([entity, destroy, leaver, ...paths]),
  ]);
  const readable = (pathOf: typeof userPath) =>
    person.aliases.filter((one) => one.mountType === 'userpass' && may(found, pathOf(one), 'read'));
  const logins = await Promise.all(readable(userPath).map(policiesOfLogin));
  const resets = await Promise.all(
    readable(resetPath).map(async (alias) => {
      const login = loginOf(alias);
      const { expiresAtMs = 0 } =
        (await call('userpass.getReset', login).catch(unlessDenied)) ?? {};
      return { login, expiresAtMs, mayCancel: may(found, resetPath(alias), 'delete') };
    }),
  );
  return {
    person,
    logins: logins.filter(({ names }) => names.length > 0),
    resets: resets.filter(({ expiresAtMs }) => expiresAtMs > 0),
    groups: groups.flat(),
    factors,
    rights: {
      join: joining.length > 0,
      removeFactor: may(found, destroy, 'update'),
      enable: person.disabled && may(found, entity, 'update'),
      remove: may(found, leaver, 'update'),
      invite: (alias: Alias) =>
        alias.mountType === 'userpass' &&
        !person.disabled &&
        may(found, passwordPath(alias), 'update'),
    },
  };
}

/** A login with a password can have policies of its own. */
async function policiesOfLogin(alias: Alias) {
  // An alias stays after its login was deleted.
  const found = await call('userpass.getUser', loginOf(alias)).catch(unlessMissing);
  return { ...loginOf(alias), names: found?.tokenPolicies ?? [] };
}

function userPath(alias: Alias): string {
  const { mount, user } = loginOf(alias);
  return `auth/${mount}/users/${user}`;
}

function passwordPath(alias: Alias): string {
  return `${userPath(alias)}/password`;
}

function resetPath(alias: Alias): string {
  return `${userPath(alias)}/reset`;
}

function loginOf({ mountPath, name }: Alias) {
  return { mount: mountPath.replace(/^auth\/|\/$/g, ''), user: name.toLowerCase() };
}
