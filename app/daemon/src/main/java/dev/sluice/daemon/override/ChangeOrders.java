package dev.sluice.daemon.override;

import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** Takes orders to change services to the director, and waits for its answers. */
public final class ChangeOrders {
  private final DirectorLoop director;
  private final CoreThread core;
  private final OverrideKeeper file;
  private final BooleanSupplier ipvs;
  private final AtomicLong numbers = new AtomicLong();
  private final Map<Long, CompletableFuture<ServiceChangesAnswer>> waiting =
      new ConcurrentHashMap<>();

  /** {@code ipvs} says, on any thread, whether the kernel's IPVS forwards. */
  public ChangeOrders(
      DirectorLoop director, CoreThread core, OverrideKeeper file, BooleanSupplier ipvs) {
    this.director = director;
    this.core = core;
    this.file = file;
    this.ipvs = ipvs;
  }

  /** Waits for the director, the peers and the disk; from any thread but the core's. */
  public ServiceChangesAnswer carryOut(ServiceChanges request) {
    var order = Input.ChangeOrdered.parse(numbers.incrementAndGet(), request, ipvs);
    var outcome = new CompletableFuture<ServiceChangesAnswer>();
    waiting.put(order.number(), outcome);
    try {
      core.run(CoreThread.CHANGE_MILLIS, () -> director.run(order));
      ServiceChangesAnswer answer = CoreThread.await(outcome, CoreThread.CHANGE_MILLIS);
      return answer.dryRun() || answer.refused() != null ? answer : answer.with(file.await());
    } finally {
      waiting.remove(order.number());
    }
  }

  /** Takes the director's answer. */
  public void answer(Effect.ChangeAnswered answered) {
    CompletableFuture<ServiceChangesAnswer> client = waiting.get(answered.number());
    if (client != null) {
      client.complete(answered.answer());
    }
  }
}
