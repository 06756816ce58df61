export { formatTime, formatTimestamp, formatZonedTime } from "@kvorum/proto/time";
