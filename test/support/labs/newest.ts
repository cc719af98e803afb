/** The directories with the newest Node.js and Terraform, which `npm run test:e2e` installs. */
export const NEWEST = [process.env['QUORATE_TEST_NEWEST_NODE'], process.env['QUORATE_TEST_NEWEST_TERRAFORM']];
