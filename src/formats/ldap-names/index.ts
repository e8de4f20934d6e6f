export { accountKey, dnKey, inName, readDn } from './distinguished-name.ts';
