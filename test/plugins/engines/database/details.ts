import {
  type Details,
  detailFields,
  secretFields,
} from '../../../../src/plugins/engines/database/connection-fields.ts';
import { changedFields } from '../../../../src/vault/index.ts';

/** The details of a new connection with this address. */
export const detailsOf = (connectionUrl: string, more: Partial<Details> = {}): Details =>
  changedFields({ ...detailFields, ...secretFields }, { connectionUrl, ...more }, undefined);
