package dev.sluice.daemon;

import dev.sluice.api.rollout.VipProbe;
import dev.sluice.daemon.forwarding.ClientArrivalReader;
import dev.sluice.daemon.forwarding.HostAddressReader;
import dev.sluice.diagnose.symptom.PathProbeSender;
import dev.sluice.diagnose.symptom.VipAcceptanceProber;
import dev.sluice.director.Director;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.thread.BackgroundPoll;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.sync.DirectorSummary;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes the effects of the director, the component that makes all of the daemon's decisions. The
 * director does no I/O: it returns each action that it needs as a {@link DirectorEffect}, and this
 * class passes the effect to the subsystem that implements it, such as the data plane, VRRP, the
 * health checks or a state file.
 *
 * <p>A {@link DirectorEffect.Immediate} has a result, such as counters read from the kernel, which
 * goes back to the director as a {@link DirectorInput}. {@code DirectorLoop} calls this class on
 * the core thread.
 */
final class EffectExecutor {
  private final Subsystems subsystems;
  private @Nullable DirectorSummary latestSummary;
  private final HostAddressReader addressReader = new HostAddressReader();
  private final ClientArrivalReader arrivals;
  private final BackgroundPoll vipProbes = BackgroundPoll.onNewThreads("sluice-vips", 0);

  EffectExecutor(Subsystems subsystems) {
    this.subsystems = subsystems;
    arrivals =
        new ClientArrivalReader(() -> subsystems.plane.get(), () -> subsystems.plane.table());
  }

  /** Executes an effect. Returns the result if it is an immediate effect, and otherwise null. */
  @Nullable DirectorInput execute(DirectorEffect effect) {
    switch (effect) {
      case DirectorEffect.Immediate immediate -> {
        return executeImmediate(immediate);
      }
      case DirectorEffect.OpenPlane _ -> subsystems.plane.open();
      case DirectorEffect.ConfigurePlane e -> subsystems.plane.configure(e.spec());
      // While a peer's connections are still on their way here, TCP segments of unknown connections
      // are dropped instead of reset.
      case DirectorEffect.HoldResets e -> {
        subsystems.plane.holdResets(e.hold());
        subsystems.sync.holdResets(e.hold().held());
      }
      case DirectorEffect.KeepOnLoopback e -> subsystems.loopback.setVips(e.vips());
      case DirectorEffect.RunChecks e -> subsystems.checks.apply(e.targets());
      case DirectorEffect.ProbeChecks e -> subsystems.checks.probe(e.checks());
      case DirectorEffect.ExpediteChecks e -> subsystems.checks.expedite(e.checks());
      case DirectorEffect.ProbeVips e -> probeVips(e.probes());
      case DirectorEffect.ProbePaths e -> probePaths(e);
      case DirectorEffect.RetryChecks _ -> subsystems.checks.retryDownChecks();
      // ID 0 means that the director does not wait for these checks to finish.
      case DirectorEffect.Recheck e when e.recheckId() == 0 ->
          subsystems.checks.verify(e.resumed());
      case DirectorEffect.Recheck e ->
          subsystems.checks.recheck(
              e.resumed(),
              () ->
                  subsystems.director.postCheckResult(new DirectorInput.Rechecked(e.recheckId())));
      case DirectorEffect.SetVrrpHolds e -> subsystems.vrrp.setHolds(e.holds());
      case DirectorEffect.ConfigureVrrp e -> subsystems.vrrp.apply(e);
      case DirectorEffect.MoveInstances e -> subsystems.vrrp.move(e);
      case DirectorEffect.SendGratuitousArp e -> {
        e.instances().forEach(subsystems.vrrp::announceOnce);
        e.gateways().forEach(subsystems.vrrp::sendGarp);
      }
      case DirectorEffect.RunBfd e -> subsystems.bfd.apply(e.sessions());
      case DirectorEffect.PublishVrrpRoles e -> {
        subsystems.syncDaemons.updateRoles(e.masters());
        subsystems.plane.setVrrpRoles(e.masters());
      }
      case DirectorEffect.AllocateAddresses e -> subsystems.kubernetes.allocates(e.allocates());
      case DirectorEffect.SetSyncScope e -> subsystems.sync.setSyncScope(e.scope());
      case DirectorEffect.PublishSummary e -> {
        latestSummary = e.summary();
        publishSummary();
      }
      // A call to the API of the cloud provider that moves a floating IP between hosts.
      case DirectorEffect.CallProvider e -> subsystems.floating.start(e, subsystems.director::post);
      case DirectorEffect.StoreRevisions e -> subsystems.revisions.store(e.known());
      case DirectorEffect.StorePrimaries e -> subsystems.primaries.store(e.serverByService());
      case DirectorEffect.StoreDrain e -> subsystems.handovers.storeDrain(e.drain());
      case DirectorEffect.StoreSiteCommands e ->
          subsystems.handovers.storeSiteCommands(e.commands());
      case DirectorEffect.DeleteRestartDrain _ -> subsystems.handovers.deleteRestartDrain();
      case DirectorEffect.WriteHealthFile e -> subsystems.healthFile.publish(e.addresses());
      case DirectorEffect.StoreOverrides e -> subsystems.overrides.store(e);
      case DirectorEffect.ChangeAccepted _ -> {}
      case DirectorEffect.RespondToChange e -> subsystems.serviceChanges.onResponse(e);
      case DirectorEffect.RespondToCommand e ->
          subsystems.handovers.onOutcome(e.commandId(), e.outcome());
      case DirectorEffect.Event e -> recordEvent(e.event());
      case DirectorEffect.Log e ->
          System.getLogger(Director.class.getName()).log(System.Logger.Level.INFO, e.text());
    }
    return null;
  }

  private DirectorInput executeImmediate(DirectorEffect.Immediate effect) {
    return switch (effect) {
      case DirectorEffect.ApplyTable e -> {
        DirectorInput applied = subsystems.plane.apply(e.table());
        subsystems.vrrp.stranded().onTable(e.table());
        subsystems.sync.onTable(e.table());
        subsystems.syncDaemons.onTableApplied(e.table(), subsystems.plane.get());
        if (!subsystems.planeChoice.isIpvs()) {
          subsystems.connectionLog.onTable();
        }
        checkHostFaults();
        yield applied;
      }
      // The placement is the list of interfaces to which the data plane is attached.
      case DirectorEffect.ReadPlacement _ ->
          new DirectorInput.Placement(subsystems.plane.opened().attachmentStatus());
      case DirectorEffect.ReadHandshakes e ->
          new DirectorInput.Handshakes(subsystems.plane.opened().handshakes(e.services()));
      case DirectorEffect.ReadCounters e ->
          new DirectorInput.Counters(
              subsystems.plane.opened().counters(e.services()),
              subsystems.plane.opened().localPorts());
      case DirectorEffect.ReadServerCounters e ->
          new DirectorInput.ServerCounters(subsystems.plane.opened().counters(e.services()));
      case DirectorEffect.FindUnusable e -> subsystems.plane.findUnusableServers(e.servers());
      case DirectorEffect.ReadAddresses e -> readAddresses(e);
      case DirectorEffect.ReadArrivals e -> arrivals.read(e);
      case DirectorEffect.ConfigureSync e -> subsystems.sync.apply(e.settings());
      case DirectorEffect.AnnounceRoutes e ->
          subsystems.announcements.apply(e.settings(), e.classes());
    };
  }

  /**
   * Checks for host settings, such as sysctls, that prevent forwarding. The check runs
   * synchronously and posts its findings as inputs. The director therefore receives them before it
   * reports to VRRP that it is ready.
   */
  private void checkHostFaults() {
    DataPlane plane = subsystems.plane.get();
    if (plane != null) {
      subsystems.serviceMonitor.checkHostFaults(plane);
    }
  }

  private void probeVips(List<VipProbe> probes) {
    Set<InetAddress> vips = subsystems.director.view().virtualAddresses();
    var notSent = Collections.nCopies(probes.size(), VipProbe.Result.NOT_SENT);
    Consumer<List<VipProbe.Result>> deliver =
        results -> subsystems.director.post(new DirectorInput.VipsProbed(results));
    try {
      vipProbes.start(
          System.nanoTime(),
          () -> VipAcceptanceProber.send(probes, vips, List.of()).results(),
          notSent,
          subsystems.core::execute,
          deliver);
    } catch (RuntimeException | Error e) {
      // No thread has started, and the director sends no further probe without a result.
      deliver.accept(notSent);
      throw e;
    }
  }

  private void probePaths(DirectorEffect.ProbePaths run) {
    Set<InetAddress> vips = subsystems.director.view().virtualAddresses();
    Consumer<List<PathProbe.Result>> deliver =
        results -> subsystems.director.post(new DirectorInput.PathsProbed(run.id(), results));
    try {
      // The runs for several peers overlap.
      BackgroundPoll.onNewThreads("sluice-paths", 0)
          .start(
              System.nanoTime(),
              () -> PathProbeSender.send(run, vips),
              List.of(),
              subsystems.core::execute,
              deliver);
    } catch (RuntimeException | Error e) {
      deliver.accept(List.of());
      throw e;
    }
  }

  private DirectorInput readAddresses(DirectorEffect.ReadAddresses effect) {
    try {
      return new DirectorInput.LocalAddresses(
          addressReader.read(effect.virtual(), effect.expected()));
    } catch (SyscallException e) {
      return new DirectorInput.KernelFault(
          "cannot tell which addresses this machine holds: " + e.getMessage());
    }
  }

  private void recordEvent(JournalEvent event) {
    subsystems.journal.append(event);
    if (event instanceof JournalEvent.Pool) {
      subsystems.discovery.onHealthChange();
    } else if (event instanceof JournalEvent.ServicesChanged) {
      subsystems.core.execute(subsystems.ipvs::configured);
    }
  }

  /** A peer that hears of a handover relies on this director to hold its resets back. */
  private void publishSummary() {
    DirectorSummary summary = Objects.requireNonNull(latestSummary);
    CompletableFuture<?> hold = subsystems.plane.resetHoldApplied();
    if (hold.isDone() || !(summary.handingOver() || summary.assistingHandover())) {
      subsystems.sync.publishSummary(summary);
    } else {
      var _ = hold.thenRunAsync(this::publishSummary, subsystems.coreExecutor);
    }
  }
}
