import { asAbortSignal, invalidRequest } from '../../../lib/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  absentPolicies,
  changedFields,
  changeOf,
  type Egress,
  isOutsideOnlyAfter,
  type MessageOf,
  type MessageSpec,
  MountSetting,
  type Operation,
  type OutsideOnly,
  type ProcedureContext,
  type ReadsMount,
  withSpellings,
} from '../../../vault/index.ts';
import {
  readableTokenSettings,
  settingsFrom,
  type TokenSettings,
  tokenSettings,
} from '../token-settings.ts';
import { GithubApi, type GithubServer } from './github-api.ts';

/** The kinds of records. They are stored on disk, so never renumber them. The engine of the same type has 1 to 3. */
export const kinds = { config: 11, team: 12, user: 13 } as const;

const fields = {
  organization: { type: 'string', max: 100, about: 'The organization whose members can log in' },
  organizationId: { type: 'uint64', about: "The organization's id; 0: ask GitHub for it" },
  baseUrl: {
    type: 'string',
    max: 2048,
    about: 'Address of the API, such as "https://github.example.com/api/v3"; "": api.github.com',
    address: 'url',
  },
} as const satisfies MessageSpec;

const request = { ...changeOf(fields), ...tokenSettings } as const;

export interface LoginConfig extends MessageOf<typeof fields>, TokenSettings {
  readonly isOutsideOnly: OutsideOnly;
}

export const loginConfig = new MountSetting<LoginConfig>({
  type: 'github',
  path: 'auth/{mount}/config',
  kind: kinds.config,
  what: 'LoginConfig',
  fields,
  readableFields: readableTokenSettings,
});

export function serverOf({ baseUrl, isOutsideOnly }: LoginConfig, egress: Egress): GithubServer {
  return { baseUrl, reach: egress.reach({ isOutsideOnly }, [baseUrl]) };
}

export function configOperations(): readonly Operation[] {
  return [
    loginConfig.putOutside({
      name: 'configureLogin',
      summary: 'Configures the organization whose members can log in',
      addsData: true,
      requestFields: request,
      defaults: (_, { organizationId }) => ({ organizationId }),
      async put(c, input) {
        const wantedIn = (storage: ReadsMount['storage']) =>
          changedConfig(c, input, loginConfig.read({ storage, mount: c.mount }));
        const { result: first } = await c.transact(wantedIn);
        const api = new GithubApi(
          { log: c.log, signal: asAbortSignal(c.signal) },
          serverOf(first, c.mount.egress),
          '',
        );
        const organizationId =
          first.organizationId || (await api.organizationId(first.organization));
        if (organizationId === undefined)
          throw invalidRequest(
            'GitHub shows no such organization: check its name, or set organization_id',
          );
        const { result: absent } = await c.transact((storage) => {
          // The id belongs to the name and server for which it was found, whatever was written meanwhile.
          const { organization, baseUrl } = first;
          const config = { ...wantedIn(storage), organization, baseUrl, organizationId };
          const at = { storage, mount: c.mount, caller: c.caller };
          loginConfig.save(at, withSpellings(at, input, loginConfig.read(at), config));
          return absentPolicies(
            storage,
            c.namespace,
            input.tokenPolicies ? config.tokenPolicies : [],
          );
        });
        return absent;
      },
    }),
    loginConfig.show('Shows the organization whose members can log in'),
  ];
}

/** Returns the configuration after a request. Its id is 0 if GitHub has to be asked. @throws StrongroomError */
function changedConfig(
  c: ProcedureContext,
  input: MessageOf<typeof request>,
  before: LoginConfig | undefined,
): LoginConfig {
  const own = changedFields(fields, input, before);
  if (!/^[\w-]+$/.test(own.organization))
    throw invalidRequest('organization is a required parameter: its name on GitHub');
  const baseUrl = own.baseUrl.replace(/(?<=[^/])$/, '/');
  if (baseUrl !== '' && (safeAddress(baseUrl) === undefined || /[?#]/.test(baseUrl)))
    throw invalidRequest('base_url must start with https://, or be a loopback address');
  // With the previous id, the members of the previous organization could still log in.
  const isOther = own.organization.toLowerCase() !== before?.organization.toLowerCase();
  const isIdOutdated = isOther
    ? own.organizationId === before?.organizationId
    : baseUrl !== before?.baseUrl && !input.organizationId;
  const organizationId = isIdOutdated ? 0 : own.organizationId;
  const isOutsideOnly = isOutsideOnlyAfter(c, {
    addresses: ['baseUrl'],
    request: input,
    before,
    after: { baseUrl },
  });
  return { ...settingsFrom(input, before), ...own, baseUrl, organizationId, isOutsideOnly };
}
