export { runKmsProvider } from './run-kms-provider.ts';
