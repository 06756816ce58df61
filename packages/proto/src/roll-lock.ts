/** The ID of the lease that `kvorumctl cluster roll` holds: "kvrmroll" in ASCII. */
export const ROLL_LOCK_ID = 0x6b76726d726f6c6cn;
