// Environment variables with which a command tells the provider what only the operator or Terraform's plan knows.

/** Names the environment whose cluster may be moved to new machines, because Terraform's state has lost the old ones. */
export const REBUILD_STATE = 'QUORATE_REBUILD_STATE';

/** Names the environment that may be changed although a newer Quorate has deployed it. */
export const ALLOW_OLDER = 'QUORATE_ALLOW_OLDER';

/** `1` if the plan is that of `quorate deploy`: not of a destroy, nor of a review on another computer. */
export const DEPLOYING = 'QUORATE_DEPLOYING';

/** Lists, with commas, the machines whose servers the refresh did not find. A plan assumes that they were deleted. */
export const DELETED_SERVERS = 'QUORATE_DELETED_SERVERS';
