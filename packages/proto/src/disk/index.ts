/** The rules for free disk space that members and tools share. */
export { adviseOnHistory, lowDiskBytes, measureDisk } from "./disk-space.ts";
export {
  DiskSpaceError,
  FreeSpaceGuard,
  type FreeSpaceOptions,
  type Shortage,
} from "./free-space-guard.ts";
