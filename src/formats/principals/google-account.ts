/** Returns the project in the e-mail address of a user-created service account. Project ids are never reused. */
export function projectOfAccount(email: string): string | undefined {
  return /@([a-z\d-]+)\.iam\.gserviceaccount\.com$/.exec(email)?.[1];
}
