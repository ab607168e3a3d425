package dev.sluice.daemon;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.report.status.ClientServerLookup;
import dev.sluice.report.status.PacketTraceReports;
import dev.sluice.report.status.ServiceSnapshotPager;
import dev.sluice.report.status.WhichResponseBuilder;

/**
 * Serves the two requests that ask the data plane how it handles packets: {@code sluice trace}
 * shows what happened to real packets, and {@code sluice which} predicts the real server that a
 * client would get. The handler runs on the client's thread, and queries the plane through the core
 * thread.
 *
 * <p>The first request of each kind may load BPF programs. On a loaded host, the kernel can take
 * longer to verify them than {@link CoreThread#QUERY_TIMEOUT_MILLIS} allows, so these requests use
 * the long timeout of {@link CoreThread#call}.
 */
final class PacketTraceRequestHandler {
  private final SubsystemRequestHandler engine;
  private final Subsystems subsystems;
  private final CoreThread core;

  PacketTraceRequestHandler(SubsystemRequestHandler engine) {
    this.engine = engine;
    this.subsystems = engine.subsystems;
    this.core = subsystems.core;
  }

  /**
   * Returns what the data plane did with the traced packets, or a failure that says why this is
   * unknown.
   */
  Answer trace(TraceQuestion request) {
    subsystems.plane.awaitLoaded(CoreThread.CHANGE_TIMEOUT_MILLIS);
    return core.call(() -> {
      try {
        return Answer.of(
            PacketTraceReports.answer(
                subsystems.serviceFacts.plane(), subsystems.director.view().names(), request));
      } catch (PlaneException | IllegalArgumentException e) {
        return Answer.of(new Failure(String.valueOf(e.getMessage())));
      }
    });
  }

  /**
   * Returns the real server that a client would be sent to, or a failure that says why this is
   * unknown.
   */
  Answer which(WhichQuestion request) {
    subsystems.plane.awaitLoaded(CoreThread.CHANGE_TIMEOUT_MILLIS);
    try {
      ClientServerLookup selection =
          core.call(() -> ClientServerLookup.of(subsystems.serviceFacts, request));
      ServiceTable.Service service = selection.service();
      StatusReport.Service state =
          service == null
              ? null
              : core.call(() ->
                  new ServiceSnapshotPager(subsystems.serviceFacts, core).state(service.key()));
      return Answer.of(WhichResponseBuilder.of(selection, engine.status("").vrrp(), state));
    } catch (PlaneException | IllegalArgumentException e) {
      return Answer.of(new Failure(String.valueOf(e.getMessage())));
    }
  }
}
