/** The `kvorumpb.SpaceUsage` service, which `kvorumctl du`, `status` and `doctor` use. */
import {
  EtcdError,
  EtcdErrors,
  GrpcCode,
  prefixRange,
  SpaceUsage,
  type UsageScanRequest,
  type UsageScanResponse,
} from "@kvorum/proto";
import { admitScan } from "../../api/admission.ts";
import { scopedServerStream } from "../../api/caller-scope.ts";
import { ResponseHeaders } from "../../api/response-headers.ts";
import { waitForWritable } from "../../api/wait-for-writable.ts";
import type { Clock } from "../../base/env/env.ts";
import { withTimeout } from "../../base/env/with-timeout.ts";
import { bytesToKey } from "../../base/lib/bytes.ts";
import { CorruptionError } from "../../base/lib/corruption-error.ts";
import type { Feature, FeatureHost } from "../../member/feature.ts";
import type { MemberInterface } from "../../member/interfaces.ts";
import type { GetCaller } from "../../store/auth/caller.ts";
import { scanVersions } from "../../store/mvcc/records/scan-versions.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { MethodRegistration } from "../../transport/rpc/service.ts";
import { UsageSums } from "./usage-sums.ts";

/** A scan's view keeps compacted data on disk, so a client that stops reading must not hold it forever. */
const STALL_MS = 60_000;

export function usageFeature(): Feature {
  return { attach: (host) => ({ api: (member) => ({ methods: [scanMethod(member, host)] }) }) };
}

const PROGRESS_MS = 200;

/** The scan pins no revision, because it must not delay the compaction of a store that is nearly full. */
async function* scanUsage(
  state: StateMachine,
  request: UsageScanRequest,
  getCaller: GetCaller,
): AsyncGenerator<UsageScanResponse> {
  const { store, clock, scheduler } = state;
  const caller = getCaller();
  if (state.auth.isEnabled) state.permissions.range(caller, prefixRange(request.prefix));
  const { index, currentRevision: revision } = store.state;
  const sums = new UsageSums(request, revision);
  const scan = {
    index,
    revision,
    prefix: bytesToKey(request.prefix),
    slicer: scheduler.slicerFor(caller),
  };
  let sentMs = clock.monotonicMs();
  for await (const _ of scanVersions({ ...scan, freeze: () => state.freeze() }, sums.add)) {
    if (store.compactRevision > revision) throw EtcdError.from(EtcdErrors.compacted);
    if (!sums.isFull && clock.monotonicMs() - sentMs < PROGRESS_MS) continue;
    yield sums.take();
    sentMs = clock.monotonicMs();
  }
  yield sums.take();
}

function scanMethod(member: MemberInterface, { state, reads }: FeatureHost): MethodRegistration {
  const headers = new ResponseHeaders(member);
  return scopedServerStream(
    member,
    SpaceUsage.scan,
    async ({ getCaller }, request, { call, sink }) => {
      await admitScan(call);
      await reads.wait(getCaller);
      try {
        for await (const response of scanUsage(state, request, getCaller)) {
          if (call.isCanceled) return;
          if (!sink.write(headers.complete(response)))
            await failIfStalled(waitForWritable(call, sink), state.clock);
        }
      } catch (error) {
        if (!(error instanceof CorruptionError)) throw error;
        await state.store.repairPages();
        throw new EtcdError(
          GrpcCode.Unavailable,
          "kvorum: the scan found corrupt metadata; try again",
        );
      }
      sink.end();
    },
  );
}

function failIfStalled(writable: Promise<void>, clock: Clock): Promise<void> {
  return withTimeout(clock, STALL_MS, writable, () => {
    throw new EtcdError(GrpcCode.Aborted, "kvorum: the client has stopped reading the scan");
  });
}
