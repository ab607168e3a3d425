package dev.sluice.daemon;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.report.status.Choosing;
import dev.sluice.report.status.ServiceSnapshots;
import dev.sluice.report.status.Tracing;
import dev.sluice.report.status.WhichAnswers;

/** Answers questions about packets, which the forwarding plane is asked; for any thread. */
final class PacketAnswers {
  private final EngineAnswers engine;
  private final Subsystems parts;
  private final CoreThread core;

  PacketAnswers(EngineAnswers engine) {
    this.engine = engine;
    this.parts = engine.parts;
    this.core = parts.core;
  }

  /** The fate of the packets that somebody watches, or the reason why it is not known. */
  Answer trace(TraceQuestion question) {
    parts.plane.await(CoreThread.CHANGE_MILLIS);
    return core.ask(
        CoreThread.ANSWER_MILLIS,
        () -> {
          try {
            return Answer.of(
                Tracing.answer(parts.services.plane(), parts.director.view().names(), question));
          } catch (PlaneException | IllegalArgumentException e) {
            return Answer.of(new Failure(String.valueOf(e.getMessage())));
          }
        });
  }

  /** The server that a client would get, or the reason why it is not known. */
  Answer which(WhichQuestion question) {
    parts.plane.await(CoreThread.CHANGE_MILLIS);
    try {
      Choosing asked =
          core.ask(CoreThread.ANSWER_MILLIS, () -> Choosing.of(parts.services, question));
      ServiceTable.Service service = asked.service();
      StatusReport.Service state =
          service == null
              ? null
              : core.ask(
                  CoreThread.ANSWER_MILLIS,
                  () -> new ServiceSnapshots(parts.services, core).state(service.key()));
      return Answer.of(WhichAnswers.of(asked, engine.status("").vrrp(), state));
    } catch (PlaneException | IllegalArgumentException e) {
      return Answer.of(new Failure(String.valueOf(e.getMessage())));
    }
  }
}
