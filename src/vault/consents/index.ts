export { consentFields, progressOf, shareField, withdrawOperation } from './consent-plugin.ts';
