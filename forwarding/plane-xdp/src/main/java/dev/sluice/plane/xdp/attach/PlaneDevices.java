package dev.sluice.plane.xdp.attach;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.Tcx;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.lvs.Plane.Attachment;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.route.NextHops;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The devices of this machine that the plane is on: puts its programs there and follows devices
 * that come, go or change. {@link NextHops} learns from it which of them take frames from XDP.
 */
public final class PlaneDevices implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** A device on which the kernel took no hook is tried again after so many ticks. */
  private static final int RETRY_TICKS = 3;

  /** Ticks between two looks for other programs in front of ours. */
  private static final int ORDER_TICKS = 5;

  private final HookPolicy policy;
  private final PlaneMaps maps;
  private final NextHops hops;
  private final RouteNetlink netlink;
  private final Attachments attachments;
  private final LocalTraffic localEnds;
  private final RecordExit recordExit;
  private final ProgramsInFront inFront = new ProgramsInFront();

  /** Among other tcx programs; null: not configured yet. */
  private Tcx.@Nullable Place place;

  private boolean arrangeDue;
  private boolean linksChanged;
  private boolean hasTable;
  private boolean attached;
  private boolean attachLater;
  private long ticks;

  /** New programs wait for {@link #attach}; those of a plane taken over are on its devices. */
  public PlaneDevices(HookPolicy policy, PlaneMaps maps, PinDirectory pins, NextHops hops) {
    this.policy = policy;
    this.maps = maps;
    this.hops = hops;
    netlink = RouteNetlink.open();
    attachments = new Attachments(policy, maps, pins.fs(), pins.path());
    localEnds = new LocalTraffic(maps, pins.fs(), pins.path());
    recordExit = new RecordExit(maps, pins.fs(), pins.path());
    hops.onLinksChanged(() -> linksChanged = true);
    if (maps.adopted()) {
      attachNow();
    } else {
      // Else the first table would be written twice: before the programs are attached, and after.
      hops.xdpDevices(policy.xdpDevices(netlink.links()));
    }
  }

  /**
   * Puts the programs on the devices once their first table is written: until then those of a plane
   * that could not be taken over go on with theirs. One that has taken another one's place cannot
   * go back: what fails now is tried again.
   *
   * @param servesHere some servers are this machine
   */
  public void attach(boolean servesHere) {
    hasTable = true;
    linksChanged |= attachments.useVrfs(hops.vrfs());
    try {
      attachNow();
      if (linksChanged) {
        reconcile();
      }
    } catch (SyscallException | BpfException e) {
      if (!maps.replaces()) {
        throw e;
      }
      attachLater = true;
      LOG.log(
          System.Logger.Level.WARNING,
          "the new plane is not on all devices yet, and is put there within a second: {0}",
          e.getMessage());
    }
    serveLocally(servesHere);
  }

  /**
   * Sets the place among other tcx programs. Links that exist are moved there once, when it is new
   * or has changed, and never because another program has taken it.
   */
  public void place(Tcx.Place next) {
    arrangeDue |= next != place;
    place = next;
    attachments.place(next);
    localEnds.place(next);
  }

  /** Sets the interfaces for which the configuration chooses native XDP. */
  public void nativeXdp(List<String> names) {
    linksChanged |= !names.equals(policy.nativeXdp());
    policy.nativeXdp(names);
  }

  /**
   * Takes the settings of the plane that this one replaces, and leaves its links where they are.
   */
  public void placeLike(PlaneDevices before) {
    nativeXdp(before.policy.nativeXdp());
    if (before.place != null) {
      place(before.place);
      arrangeDue = before.arrangeDue;
    }
  }

  private void attachNow() {
    if (!attached) {
      reconcile();
      attachments.removeStale();
      attached = true;
    }
    attachLater = false;
  }

  private void reconcile() {
    linksChanged = false;
    attachments.reconcile(netlink.links());
    hops.xdpDevices(attachments.xdpDevices());
  }

  /** Once a second: takes in what no event tells of. */
  public void tick() {
    localEnds.tick();
    if (!arrangeDue && ticks % ORDER_TICKS == 0) {
      inFront.poll(status());
    }
    linksChanged |= attachments.driversChanged();
    attachments.pollDrivers();
    if (++ticks % RETRY_TICKS == 0 && !linksChanged) {
      attachments.restoreFilters(localEnds::forgetExit);
      linksChanged = attachments.anyFailed();
    }
  }

  /**
   * Takes in changes of links.
   *
   * @param servesHere as in {@link #attach}
   */
  public void follow(boolean servesHere) {
    if (attachLater) {
      attachNow();
    }
    linksChanged |= hasTable && attachments.useVrfs(hops.vrfs());
    if (attached && linksChanged) {
      reconcile();
    }
    serveLocally(servesHere);
  }

  /** Lets programs of this machine be clients and servers of services with NAT, as needed. */
  private void serveLocally(boolean servesHere) {
    if (attached) {
      boolean nat = maps.config.get(JAVA_INT, Layout.Config.NAT_SERVERS) != 0;
      localEnds.reconcile(attachments::links, nat, servesHere);
      if (arrangeDue) {
        arrangeDue = false;
        attachments.arrange();
        localEnds.arrange();
      }
    }
  }

  /** Lets records leave, and returns whether they can: not while another plane has the devices. */
  public boolean attachRecordExit() {
    return attached && recordExit.attach();
  }

  /** No more records are made. */
  public void detachRecordExit() {
    if (attached) {
      recordExit.detach();
    }
  }

  /** Any thread. */
  public List<Attachment> status() {
    List<Attachment> all = new ArrayList<>(attachments.status());
    localEnds.status().ifPresent(all::add);
    all.replaceAll(inFront::addTo);
    return all;
  }

  /** Takes the programs off all devices. */
  public void detachAll() {
    attachments.detachAll();
    localEnds.detachAll();
    recordExit.detach();
  }

  /** Closes descriptors; what is pinned stays attached. */
  @Override
  public void close() {
    attachments.close();
    localEnds.close();
    recordExit.close();
    netlink.close();
  }
}
