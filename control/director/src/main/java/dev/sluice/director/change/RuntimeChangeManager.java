package dev.sluice.director.change;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.catalog.ServiceSourceMerger;
import dev.sluice.director.cluster.SharedOverrides;
import dev.sluice.director.drain.RemainingServersCheck;
import dev.sluice.director.drain.RemoteSiteTracker;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.override.AddedServerValidator;
import dev.sluice.director.override.AddressWideDrains;
import dev.sluice.director.override.ChangeSharingContext;
import dev.sluice.director.override.ClientBlockEditor;
import dev.sluice.director.override.CompactDrainStandIns;
import dev.sluice.director.override.IpvsadmWeights;
import dev.sluice.director.override.KnownSharedChanges;
import dev.sluice.director.override.OverrideFormatter;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.override.SharedChangeApplier;
import dev.sluice.director.override.SharedChangeRecorder;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.sync.SharedChange.Item;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Executes the commands that change services at runtime, such as a drain or a new weight, as
 * transactions. It is the only writer of the runtime overrides, which record these changes and take
 * precedence over the file, and of the <em>generation</em>, which counts the accepted
 * configurations and changes.
 *
 * <p>Commands run one at a time:
 *
 * <pre>
 * queued  → responded  the command is invalid, or a dry run
 * queued  → pending    its overrides are applied to the services tentatively
 * pending → responded  the data plane rejects them: rolled back, not stored or shared
 * pending → committed  stored and shared; responded to once the peers confirm
 * </pre>
 *
 * <p>In each reconcile round, {@code Director} calls {@link #apply}, then {@link #resolve}, and,
 * after the data plane has its table, {@link #commitOrRollBack}. {@link #apply} also merges the
 * <em>shared</em> changes, which peers have made and replicated to this director. Everything runs
 * on the core thread.
 */
public final class RuntimeChangeManager {
  private final ServiceSourceMerger sources;
  private final ServiceCatalog catalog;
  private final ServiceReconciler services;
  private final SharedOverrides shared;
  private final ClientBlockValidator blockValidator;
  private final RemoteSiteTracker sites;
  private final EffectOutbox out;
  private final Queue<DirectorInput.ChangeRequested> queuedCommands = new ArrayDeque<>();
  private final ReplacedServiceTracker replacedServices = new ReplacedServiceTracker();

  /** The local drains that cover a server's address in all services, including future ones. */
  private List<AddressOrder> addressDrains = List.of();

  private long generation;
  private @Nullable PendingChange pending;

  /** The reason why commands are rejected, or null while they are accepted. */
  private @Nullable String closedReason;

  /**
   * The source that has changed the services since the plan was last built, for the event log. Null
   * if there is none, or if it was the configuration file.
   */
  private @Nullable String changeSource;

  /**
   * The plan without overrides to which the changes were last applied. Null forces a reapplication.
   */
  private @Nullable ServicePlan appliedBasePlan;

  /**
   * Whether a reload has read the whole file and is not a temporary trial, so that the overrides of
   * absent services and servers can be removed.
   */
  private boolean fileComplete;

  private boolean needsStore;

  /**
   * Whether the next reconcile round is the first of an iteration, the series of rounds that runs
   * until the director has nothing more to do. Only such a round starts a command.
   */
  private boolean firstRound = true;

  /**
   * The state that is stored on disk, together with the by-products of computing it.
   *
   * @param skipped the shared changes that could not be applied here, each with the reason
   * @param authors the authors of the shared changes that made a difference
   */
  private record State(
      RuntimeOverrides overrides,
      KnownSharedChanges known,
      List<AddressOrder> addressDrains,
      Map<Item, String> skipped,
      Set<String> authors) {}

  /**
   * A command whose overrides are applied tentatively, with all that is needed to commit it or roll
   * it back.
   */
  private record PendingChange(
      DirectorInput.ChangeRequested command,
      RuntimeOverrides before,
      State next,
      Map<Item, @Nullable String> values,
      OverrideDiff difference,
      @Nullable String warning) {}

  /** Creates a manager at generation 0, without overrides. */
  public RuntimeChangeManager(
      DirectorOptions options,
      ServiceSourceMerger sources,
      ServiceCatalog catalog,
      ServiceReconciler services,
      SharedOverrides shared,
      ClientBlockValidator blockValidator,
      RemoteSiteTracker sites,
      EffectOutbox out) {
    this.sources = sources;
    this.catalog = catalog;
    this.services = services;
    this.shared = shared;
    this.blockValidator = blockValidator;
    this.sites = sites;
    this.out = out;
    this.closedReason =
        options.services() ? null : "this daemon runs VRRP only (--vrrp): it has no services";
  }

  /** Records an input, or queues a command. */
  public void on(DirectorInput.ChangeInput input) {
    switch (input) {
      case DirectorInput.ChangesRestored(DirectorEffect.StoreOverrides stored) -> {
        CompactDrainStandIns state =
            new CompactDrainStandIns(
                    stored.overrides(), KnownSharedChanges.of(stored.shared()), stored.orders())
                .removed();
        sources.overrides(state.overrides());
        shared.adopt(state.known(), Map.of());
        addressDrains = state.orders();
        appliedBasePlan = null;
      }
      case DirectorInput.ChangeRequested command -> {
        queuedCommands.add(command);
        rejectQueuedIfClosed();
      }
      case DirectorInput.Discovered found -> {
        sources.discovered(found.services());
        changeSource = "discovery";
      }
      case DirectorInput.FileAccepted file ->
          out.addEvent(
              new JournalEvent.ConfigurationAccepted(
                  ++generation, file.name(), file.diagnostics(), file.changes()));
      case DirectorInput.FileComplete _ -> fileComplete = true;
    }
  }

  /**
   * Passes the Kubernetes Services to the sources, and returns whether the VIPs or the data plane's
   * settings have to be applied again.
   */
  public boolean onKubernetes(DirectorInput.Kubernetes found) {
    changeSource = "Kubernetes";
    replacedServices.on(found, sources::isDefinedLocally);
    return sources.kubernetes(found);
  }

  /**
   * Makes the next round apply all changes again, as after a reload. This does not count as a new
   * generation, because the reload has its own.
   */
  public void recompute() {
    appliedBasePlan = null;
    changeSource = null;
  }

  /** Rejects all queued and future commands, because the daemon is stopping. */
  public void stop() {
    closedReason = "the daemon is stopping";
    rejectQueuedIfClosed();
  }

  private void rejectQueuedIfClosed() {
    while (closedReason != null && !queuedCommands.isEmpty()) {
      reject(queuedCommands.remove(), false, closedReason);
    }
  }

  /**
   * Updates the overrides for expired blocks, the peers' changes and changed sources, and starts
   * the next queued command. Called before {@link #resolve}.
   */
  @SuppressWarnings("ReferenceEquality") // an unchanged plan is the same object
  public void apply(ClockReading now) {
    if (pending != null) {
      return;
    }
    logChanges("a deadline", List.of(), sources.expireBlocks(now));
    boolean merged = shared.merge(now);
    needsStore |= merged;
    if (!replacedServices.isEmpty()) {
      reapplyOverrides(
          replacedServices.removeStale(shared),
          replacedServices.removeStale(sources.overrides(), addressDrains),
          now);
      replacedServices.clear();
    } else if (merged || sources.withoutOverrides() != appliedBasePlan) {
      reapplyOverrides(shared.known(), sources.overrides(), now);
    }
    if (fileComplete) {
      fileComplete = false;
      reapplyOverrides(
          shared.withoutObsolete(now), sources.overrides().withoutOrphans(baseServices()), now);
    }
    // A command needs up-to-date pools, and a table in which nothing else is new. Otherwise a
    // rejection of the table could not be attributed to the command.
    boolean mayBegin = firstRound && !sources.isStale();
    firstRound = false;
    if (mayBegin && !queuedCommands.isEmpty()) {
      startCommand(queuedCommands.remove(), now);
    }
  }

  private Map<VirtualServer.Key, VirtualServer> baseServices() {
    return sources.withoutOverrides().pools();
  }

  private void reapplyOverrides(
      KnownSharedChanges known, RuntimeOverrides before, ClockReading now) {
    appliedBasePlan = sources.withoutOverrides();
    State next = computeState(before, known, addressDrains, now);
    applyState(next);
    if (!next.authors.isEmpty()) {
      String author = next.authors.stream().limit(3).collect(Collectors.joining(", "));
      OverrideDiff difference =
          OverrideDiff.of(before, next.overrides, baseServices(), now.instant());
      logChanges(author, difference.serviceChanges(), difference.blockChanges());
    }
  }

  /**
   * Applies the shared changes to the overrides, and then this director's own address-wide drains.
   */
  private State computeState(
      RuntimeOverrides overrides,
      KnownSharedChanges known,
      List<AddressOrder> drains,
      ClockReading now) {
    ChangeSharingContext scope = shared.scope();
    IpvsadmWeights.Remaining left =
        IpvsadmWeights.withoutEnded(overrides, known, scope, baseServices());
    KnownSharedChanges.Applied applied =
        scope.shared()
            ? left.known().apply(left.overrides(), scope.site(), baseServices(), now.instant())
            : new KnownSharedChanges.Applied(
                left.known(), new SharedChangeApplier.Result(left.overrides(), Map.of(), Set.of()));
    SharedChangeApplier.Result result = applied.result();
    AddressWideDrains.Result covered =
        AddressWideDrains.apply(drains, result.overrides(), baseServices(), now.instant());
    return new State(
        covered.overrides(),
        applied.known().withLocal(covered.covered(), scope.site()),
        covered.addressDrains(),
        result.skipped(),
        result.authors());
  }

  private void applyState(State next) {
    needsStore |= sources.overrides(next.overrides);
    needsStore |= !next.known.equals(shared.known()) || !next.addressDrains.equals(addressDrains);
    shared.adopt(next.known, next.skipped);
    addressDrains = next.addressDrains;
  }

  private void startCommand(DirectorInput.ChangeRequested command, ClockReading now) {
    ServiceChanges request = command.request();
    RemainingServersCheck remainingServers =
        RemainingServersCheck.of(
            request.changes(),
            catalog.plan(),
            catalog::pool,
            catalog::serversFailingClients,
            sites.undrainedSites());
    if (remainingServers.refusal() != null) {
      reject(command, false, remainingServers.refusal());
      return;
    }
    Long expectedGeneration = request.generation();
    if (expectedGeneration != null && expectedGeneration != generation) {
      reject(
          command,
          true,
          "generation %s is active, not %s: something was changed in the meantime; read the status again"
              .formatted(generation, expectedGeneration));
      return;
    }
    PendingChange planned;
    try {
      planned = prepareChange(command, remainingServers.warning(), now);
    } catch (IllegalArgumentException e) {
      reject(command, false, String.valueOf(e.getMessage()));
      return;
    }
    if (request.dryRun()) {
      ServiceChangesAnswer response = buildResponse(planned);
      out.add(
          new DirectorEffect.RespondToChange(
              command.commandId(),
              scope(request).shared()
                  ? response.withPeers(shared.recipients(planned.values.keySet()))
                  : response));
    } else {
      pending = planned;
      sources.overrides(planned.next.overrides);
    }
  }

  private PendingChange prepareChange(
      DirectorInput.ChangeRequested command, @Nullable String warning, ClockReading now) {
    ServiceChanges request = command.request();
    ChangeSharingContext scope = scope(request);
    RuntimeOverrides before = sources.overrides();
    List<ServiceChange> changes = request.changes();
    String blockWarning = blockValidator.validate(changes, command.ipvs());
    SharedChangeRecorder.Result recorded =
        SharedChangeRecorder.apply(
            before,
            changes,
            scope,
            shared.peersKnowCompactDrains(),
            baseServices(),
            command::service,
            now.instant());
    recorded =
        ClientBlockEditor.applyCommand(
            recorded, changes, baseServices(), author(request), now.instant());
    State next =
        scope.shared()
            ? computeState(
                recorded.overrides(),
                shared.withLocalChanges(recorded.values(), recorded.terms(), author(request), now),
                addressDrains,
                now)
            : computeState(
                command.byIpvsadm()
                    ? IpvsadmWeights.mark(recorded.overrides(), changes.getFirst(), baseServices())
                    : recorded.overrides(),
                shared.known().withLocal(recorded.values().keySet(), scope.site()),
                AddressWideDrains.afterCommand(
                    addressDrains,
                    changes,
                    before,
                    recorded.overrides(),
                    baseServices(),
                    now.instant()),
                now);
    return new PendingChange(
        command,
        before,
        next,
        recorded.values(),
        OverrideDiff.of(before, next.overrides, baseServices(), now.instant()),
        warning == null
            ? blockWarning
            : blockWarning == null ? warning : warning + "\n" + blockWarning);
  }

  private ChangeSharingContext scope(ServiceChanges request) {
    return request.staysHere() ? shared.scope().asLocal() : shared.scope();
  }

  private static String author(ServiceChanges request) {
    return Objects.requireNonNullElse(request.by(), "the control socket");
  }

  /**
   * Rebuilds the service plan as {@link ServiceSourceMerger#resolve} does, and returns whether it
   * did. A change that a source or a deadline has caused starts a new generation.
   */
  public boolean resolve(ClockReading now) {
    String author = sources.isStale() ? changeSource : "a deadline";
    ServicePlan before = sources.plan();
    changeSource = null;
    boolean resolved = sources.resolve(now);
    if (resolved && author != null) {
      logChanges(
          author,
          OverrideFormatter.describeDifferences(before.pools(), sources.plan().pools()),
          List.of());
    }
    return resolved;
  }

  /**
   * Logs changes. Changes of services start a new generation, but client blocks do not: scripts add
   * blocks all day, which would make every command fail that expects a certain generation.
   */
  private void logChanges(String author, List<String> changes, List<String> blocks) {
    if (!changes.isEmpty()) {
      out.addEvent(
          new JournalEvent.ServicesChanged(++generation, author, ReloadAnswer.summarize(changes)));
    }
    if (!blocks.isEmpty()) {
      out.addEvent(new JournalEvent.BlocksChanged(author, ReloadAnswer.summarize(blocks)));
    }
  }

  /**
   * Commits the pending command, or rolls it back if the data plane has rejected it. Then stores
   * the state and sends the responses that are ready. Called after the data plane has received its
   * table.
   */
  public void commitOrRollBack(ClockReading now) {
    PendingChange change = pending;
    pending = null;
    if (change != null) {
      List<String> refusals = change.difference.rejectionReasons(services.result());
      if (!refusals.isEmpty()) {
        sources.overrides(change.before);
        reject(change.command, false, String.join("; ", refusals));
        out.endRound(); // no later step may see the rejected services
        return;
      }
      commit(change, now);
    }
    storeIfNeeded();
    shared.publishAndConfirm(now);
  }

  private void commit(PendingChange change, ClockReading now) {
    long number = change.command.commandId();
    ServiceChanges request = change.command.request();
    applyState(change.next);
    logChanges(
        author(request), change.difference.serviceChanges(), change.difference.blockChanges());
    out.add(new DirectorEffect.ChangeAccepted(number, request, change.values));
    needsStore = true;
    storeIfNeeded();
    if (scope(request).shared()) {
      shared.awaitPeers(number, buildResponse(change), change.values.keySet(), now);
    } else {
      out.add(new DirectorEffect.RespondToChange(number, buildResponse(change)));
    }
  }

  private void storeIfNeeded() {
    if (needsStore) {
      needsStore = false;
      CompactDrainStandIns state =
          new CompactDrainStandIns(sources.overrides(), shared.known(), addressDrains)
              .added(baseServices(), shared.scope().site());
      out.add(
          new DirectorEffect.StoreOverrides(
              state.overrides(), state.known().toStoredList(), state.orders()));
    }
  }

  private ServiceChangesAnswer buildResponse(PendingChange change) {
    OverrideDiff difference = change.difference;
    String note = AddedServerValidator.warnings(difference.before(), difference.after());
    return new ServiceChangesAnswer(
            generation, change.command.request().dryRun(), null, false, difference.messages(), note)
        .with(change.warning)
        .with(
            ClientBlockEditor.stillBlockedWarning(
                change.command.request().changes(), change.next.overrides.blocks()));
  }

  private void reject(DirectorInput.ChangeRequested command, boolean conflict, String reason) {
    out.add(
        new DirectorEffect.RespondToChange(
            command.commandId(),
            new ServiceChangesAnswer(generation, false, reason, conflict, List.of(), null)));
  }

  /**
   * Notes that the director has nothing more to do in this iteration, so that the next round may
   * start a command.
   */
  public void onIterationEnd() {
    firstRound = true;
  }

  /**
   * Returns the time at which there is work to do without a new input. The value 0 means at once.
   */
  public long nextDeadline() {
    return queuedCommands.isEmpty() ? shared.nextDeadline() : 0;
  }

  /** Returns the number of accepted configurations and service changes since the daemon started. */
  public long generation() {
    return generation;
  }
}
