export { base32, fromBase32, otpKeyOfText, otpKeyText } from './base32.ts';
