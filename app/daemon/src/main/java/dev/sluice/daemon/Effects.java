package dev.sluice.daemon;

import dev.sluice.daemon.forwarding.HostAddressReader;
import dev.sluice.director.Director;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.Plane;
import org.jspecify.annotations.Nullable;

/** Carries the director's effects out, each by the adapter of its driver. On the core thread. */
final class Effects {
  private final Subsystems to;
  private final HostAddressReader host = new HostAddressReader();

  Effects(Subsystems to) {
    this.to = to;
  }

  /** Returns the result of an immediate effect; of any other, null. */
  @Nullable Input perform(Effect effect) {
    switch (effect) {
      case Effect.Immediate question -> {
        return answer(question);
      }
      case Effect.OpenPlane _ -> to.plane.open();
      case Effect.ConfigurePlane e -> to.plane.configure(e.spec());
      case Effect.HoldResets e -> {
        to.plane.holdResets(e.hold());
        to.sync.holdResets(e.hold().held());
      }
      case Effect.KeepOnLoopback e -> to.loopback.keep(e.vips());
      case Effect.RunChecks e -> to.checks.apply(e.targets());
      case Effect.ProbeChecks e -> to.checks.probe(e.checks());
      case Effect.ExpediteChecks e -> to.checks.expedite(e.checks());
      case Effect.RetryChecks _ -> to.checks.tryDownAgain();
      case Effect.Recheck e when e.number() == 0 -> to.checks.verify(e.resumed());
      case Effect.Recheck e ->
          to.checks.recheck(
              e.resumed(), () -> to.director.postResult(new Input.Rechecked(e.number())));
      case Effect.HoldVrrp e -> to.vrrp.hold(e.holds());
      case Effect.ConfigureVrrp e -> to.vrrp.apply(e);
      case Effect.MoveInstances e -> to.vrrp.move(e);
      case Effect.SendGratuitousArp e -> e.instances().forEach(to.vrrp::announceOnce);
      case Effect.RunBfd e -> to.bfd.run(e.sessions());
      case Effect.FollowRoles e -> to.daemons.follow(e.masters());
      case Effect.AllocateAddresses e -> to.kubernetes.allocates(e.allocates());
      case Effect.Share e -> to.sync.share(e.sharing());
      case Effect.Tell e -> to.sync.tell(e.summary());
      case Effect.CallProvider e -> to.floating.start(e, to.director::post);
      case Effect.StoreRevisions e -> to.revisions.store(e.known());
      case Effect.StoreDrain e -> to.orders.storeDrain(e.since());
      case Effect.StoreSiteOrders e -> to.orders.storeSites(e.orders());
      case Effect.StoreSwitchovers e -> to.orders.storeSwitchovers(e.since());
      case Effect.PublishHealth e -> to.healthFile.publish(e.addresses());
      case Effect.StoreOverrides e -> to.overrides.store(e);
      case Effect.ChangeAccepted _ -> {}
      case Effect.ChangeAnswered e -> to.changes.answer(e);
      case Effect.Answer e -> to.orders.answer(e.number(), e.outcome());
      case Effect.Event e -> record(e.event());
      case Effect.Note e ->
          System.getLogger(Director.class.getName()).log(System.Logger.Level.INFO, e.text());
    }
    return null;
  }

  private Input answer(Effect.Immediate effect) {
    return switch (effect) {
      case Effect.ApplyTable e -> {
        Input applied = to.plane.apply(e.table());
        to.vrrp.stranded().onTable(e.table());
        if (!to.choice.isIpvs()) {
          to.connectionLog.onTable();
        }
        lookForObstacles();
        yield applied;
      }
      case Effect.ReadPlacement _ -> new Input.Placement(to.plane.opened().placement());
      case Effect.ReadHandshakes e ->
          new Input.Handshakes(to.plane.opened().handshakes(e.services()));
      case Effect.ReadCounters e ->
          new Input.Counters(
              to.plane.opened().counters(e.services()), to.plane.opened().localPorts());
      case Effect.ReadServerCounters e ->
          new Input.ServerCounters(to.plane.opened().counters(e.services()));
      case Effect.FindUnusable e -> to.plane.unusable(e.servers());
      case Effect.ReadAddresses e -> addresses(e);
      case Effect.ConfigureSync e -> to.sync.apply(e.settings());
      case Effect.AnnounceRoutes e -> to.announced.apply(e.settings(), e.classes());
    };
  }

  /** Within the turn: the director reads its queue before it tells VRRP that it is ready. */
  private void lookForObstacles() {
    Plane plane = to.plane.get();
    if (plane != null) {
      to.watch.lookForObstacles(plane);
    }
  }

  private Input addresses(Effect.ReadAddresses asked) {
    try {
      return new Input.LocalAddresses(host.now(asked.virtual(), asked.awaited()));
    } catch (SyscallException e) {
      return new Input.KernelFault(
          "cannot tell which addresses this machine holds: " + e.getMessage());
    }
  }

  private void record(JournalEvent event) {
    to.journal.append(event);
    if (event instanceof JournalEvent.Pool) {
      to.discovery.onHealthChange();
    } else if (event instanceof JournalEvent.ServicesChanged) {
      to.core.soon(to.ipvs::configured);
    }
  }
}
