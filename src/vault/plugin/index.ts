export type {
  AnsweredRequest,
  DeliveredVersion,
  DeliveryListener,
  Recipient,
} from './hooks/delivering.ts';
export type { DutyContext } from './hooks/duty-context.ts';
export type { KnownExternal } from './hooks/external-catalogue.ts';
export type { ValuesInForce } from './hooks/in-force.ts';
export type { Ending } from './hooks/inventoried.ts';
export type { Searching } from './hooks/searching.ts';
export { PAGE_LIMIT_MAX, warnings } from './messages/common-fields.ts';
export {
  type FoundName,
  type Passing,
  type Seen,
  VisibleNames,
} from './operations/visible-names.ts';
