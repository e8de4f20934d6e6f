export { PAGE_LIMIT_MAX, warnings } from './common-fields.ts';
export type {
  AnsweredRequest,
  DeliveredVersion,
  DeliveryListener,
  Recipient,
} from './delivering.ts';
export type { DutyContext } from './duty-context.ts';
export type { KnownExternal } from './external-catalogue.ts';
export type { ValuesInForce } from './in-force.ts';
export type { Ending } from './inventoried.ts';
export type { Searching } from './searching.ts';
export { type FoundName, type Passing, type Seen, VisibleNames } from './visible-names.ts';
