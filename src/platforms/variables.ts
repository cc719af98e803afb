/** Variable that lists, with commas, the machines whose servers the refresh did not find. A plan assumes that they were deleted. */
export const DELETED_SERVERS = 'QUORATE_DELETED_SERVERS';
