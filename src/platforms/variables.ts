// Environment variables with which a command tells the provider what only the operator or Terraform's plan knows.

/** Names the environment whose cluster may be moved to new machines, because Terraform's state has lost the old ones. */
export const REBUILD_STATE = 'QUORATE_REBUILD_STATE';

/** Names the environment that may be changed although a newer Quorate has deployed it. */
export const ALLOW_OLDER = 'QUORATE_ALLOW_OLDER';

/** `1` in the plan of `quorate deploy`, and `0` in that of `quorate destroy`. Unset in a review and under plain Terraform. */
export const DEPLOYING = 'QUORATE_DEPLOYING';

/** Lists, with commas, the machines whose servers the refresh did not find. A plan assumes that they were deleted. */
export const DELETED_SERVERS = 'QUORATE_DELETED_SERVERS';
