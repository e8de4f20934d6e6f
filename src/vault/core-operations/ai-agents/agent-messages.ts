import { foldedName } from '../../identity/names.ts';
import {
  longPageFields,
  moreField,
  revision,
  textList,
} from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import { steeringFields } from '../../plugin/settings/setting-fields.ts';

export const REGISTER = 'agent-registry/register';
const REGISTRATION = 'agent-registry/registration';
/** The policy paths of a registration. */
export const namedBy = {
  id: `${REGISTRATION}/id/{id}`,
  displayName: `${REGISTRATION}/display-name/{displayName}`,
  entityId: `${REGISTRATION}/entity-id/{entityId}`,
} as const;
export const LISTS = {
  id: `${REGISTRATION}/id`,
  displayName: `${REGISTRATION}/display-name`,
} as const;

const id = { type: 'string', max: 64, about: 'The id of the registration' } as const;
const displayName = {
  type: 'string',
  max: 512,
  about: 'The name of the AI agent; case-insensitive',
  folded: foldedName,
} as const;
const entityId = { type: 'string', max: 64, about: 'The entity of the AI agent' } as const;

export const named = message('AgentRequest', { id, displayName, entityId });
export const namedForDeletion = message('AgentDeleteRequest', {
  id,
  displayName,
  ...steeringFields,
});

export const releaseRequest = message('AgentReleaseRequest', {
  entityId: { ...entityId, since: '0.5.0' },
});

const settings = {
  entityId,
  description: { type: 'string', optional: true, max: 4096, about: 'What the AI agent is for' },
  owner: { type: 'string', optional: true, max: 512, about: 'Who is responsible for it' },
  ceilingPolicies: {
    type: { message: textList },
    optional: true,
    max: 64,
    about: 'Policies that limit what the AI agent may do; absent: unchanged',
  },
  noDefaultCeilingPolicy: {
    type: 'bool',
    optional: true,
    about: 'Whether the policies "default" and "default-ceiling" are left out of the ceiling',
  },
  optionalAuthorizationDetails: {
    type: 'bool',
    optional: true,
    about: 'Whether its signed tokens may lack authorization_details',
  },
} as const satisfies MessageSpec;

export const putRequest = message('AgentPutRequest', {
  id,
  displayName,
  ...settings,
  ...steeringFields,
});
export const putByNameRequest = message('AgentPutByNameRequest', { displayName, ...settings });
export const made = message('AgentMadeResponse', {
  revision,
  id,
  displayName,
  warnings: { type: { list: 'string' }, about: 'Warnings' },
});
export const change = message('AgentChangeResponse', { revision });

export const agent = message('AgentResponse', {
  revision,
  id,
  displayName,
  entityId,
  description: { type: 'string', about: 'What the AI agent is for' },
  owner: { type: 'string', about: 'Who is responsible for it' },
  ceilingPolicies: {
    type: { list: 'string' },
    about: 'Policies that limit what the AI agent may do, with the default ones',
  },
  ownCeilingPolicies: {
    type: { list: 'string' },
    httpName: [],
    about: 'The ceiling policies as they were written',
  },
  noDefaultCeilingPolicy: { type: 'bool', about: 'Whether the default ones are left out' },
  optionalAuthorizationDetails: {
    type: 'bool',
    about: 'Whether its signed tokens may lack authorization_details',
  },
  createdAtMs: { type: 'uint64', httpName: 'creation_time', about: 'When it was registered' },
  updatedAtMs: {
    type: 'uint64',
    httpName: 'last_updated_time',
    about: 'When the registration was last changed',
  },
});

const listed = message('AgentListItem', { id: { ...id, httpName: [] }, displayName });
export const listRequest = message('AgentListRequest', longPageFields);
export const listResponse = message('AgentListResponse', {
  revision,
  items: { type: { list: { message: listed } }, about: 'The AI agents, sorted' },
  more: moreField,
});
