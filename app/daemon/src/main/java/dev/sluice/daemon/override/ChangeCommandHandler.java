package dev.sluice.daemon.override;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.ParsedServiceBlock;
import dev.sluice.config.model.service.ServiceMemory;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.DirectorView;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.HeapLimit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Passes commands that change services at runtime, such as a drain or a new weight, to the
 * director, and waits for the responses.
 *
 * <p>The director may respond only later, after it has shared the change with its peers. Each
 * command therefore gets an ID. The thread that serves the request blocks in {@link #execute} until
 * the core thread delivers the response with that ID to {@link #onResponse}. This class is
 * thread-safe.
 */
public final class ChangeCommandHandler {
  private final DirectorLoop director;
  private final CoreThread core;
  private final OverrideStore overrideStore;
  private final BooleanSupplier usesKernelIpvs;
  private final AtomicLong commandIds = new AtomicLong();
  private final Map<Long, CompletableFuture<ServiceChangesAnswer>> pendingCommands =
      new ConcurrentHashMap<>();

  /**
   * Creates a handler.
   *
   * @param usesKernelIpvs returns whether the kernel's IPVS forwards; called on any thread
   */
  public ChangeCommandHandler(
      DirectorLoop director,
      CoreThread core,
      OverrideStore overrideStore,
      BooleanSupplier usesKernelIpvs) {
    this.director = director;
    this.core = core;
    this.overrideStore = overrideStore;
    this.usesKernelIpvs = usesKernelIpvs;
  }

  /**
   * Runs a command, and waits for the director, for the peers, and for the change to be written to
   * disk. Must not be called on the core thread.
   */
  public ServiceChangesAnswer execute(ServiceChanges request) {
    return execute(
        DirectorInput.ChangeRequested.parse(commandIds.incrementAndGet(), request, usesKernelIpvs));
  }

  /** Sets a weight for ipvsadm, and waits in the same way. */
  public ServiceChangesAnswer executeForIpvsadm(ServiceChange weight) {
    return execute(DirectorInput.ChangeRequested.ofIpvsadm(commandIds.incrementAndGet(), weight));
  }

  private ServiceChangesAnswer execute(DirectorInput.ChangeRequested command) {
    var outcome = new CompletableFuture<ServiceChangesAnswer>();
    pendingCommands.put(command.commandId(), outcome);
    try {
      core.runAndWait(
          CoreThread.CHANGE_TIMEOUT_MILLIS,
          () -> {
            // A command that has timed out in the queue must not run later.
            if (!pendingCommands.containsKey(command.commandId())) {
              return;
            }
            DirectorView view = director.view();
            if (command.blocks().isEmpty()
                || fits(command.blocks(), view.plan(), view.overrides(), HeapLimit.OF_PROCESS)) {
              director.process(command);
            } else {
              String reason =
                  "the added services would not fit into %s: remove some, or raise the memory limit"
                      .formatted(HeapLimit.OF_PROCESS.describe());
              outcome.complete(
                  new ServiceChangesAnswer(
                      view.generation(),
                      command.request().dryRun(),
                      reason,
                      false,
                      List.of(),
                      null));
            }
          });
      ServiceChangesAnswer response = CoreThread.await(outcome, CoreThread.CHANGE_TIMEOUT_MILLIS);
      return response.dryRun() || response.refused() != null
          ? response
          : response.with(overrideStore.awaitStored());
    } finally {
      pendingCommands.remove(command.commandId());
    }
  }

  /** Returns whether these blocks fit beside the running services and the stored blocks. */
  static boolean fits(
      Map<String, ParsedServiceBlock> blocks,
      ServicePlan plan,
      RuntimeOverrides overrides,
      HeapLimit heap) {
    // The text of a block is stored, shared with the peers, and listed in the status.
    long text =
        Stream.concat(
                blocks.keySet().stream(), overrides.all().stream().map(ServiceOverride::block))
            .filter(Objects::nonNull)
            .mapToLong(String::length)
            .sum();
    long services =
        blocks.values().stream()
            .flatMap(block ->
                block instanceof ParsedServiceBlock.Accepted ok
                    ? Stream.of(ok.service())
                    : Stream.empty())
            .mapToLong(ServiceMemory::of)
            .sum();
    return text <= heap.inputBytes() && plan.heapBytes() + services <= heap.serviceBytes();
  }

  /** Delivers the director's response to the thread that is waiting for it. */
  public void onResponse(DirectorEffect.RespondToChange effect) {
    CompletableFuture<ServiceChangesAnswer> pending = pendingCommands.get(effect.commandId());
    if (pending != null) {
      pending.complete(effect.response());
    }
  }
}
