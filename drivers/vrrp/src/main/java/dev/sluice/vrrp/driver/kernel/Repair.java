package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Route;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.ObjectOwners;
import dev.sluice.vrrp.objects.TokenBucket;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Puts back what others remove, in the same turn of the loop, up to {@link #REPAIRS_AT_ONCE} times
 * and then once per {@link #REPAIR_PERIOD_NANOS} and object; with {@code no_track} the loss is only
 * noted.
 */
public final class Repair {
  private static final int REPAIRS_AT_ONCE = 10;
  private static final long REPAIR_PERIOD_NANOS = 1_000_000_000L;

  /** A look at some routes and rules takes in this part of them, and so many at least. */
  private static final int PART = 3;

  private static final int LEAST = 100;

  private static final String NOT_RESTORED = "it was removed, and has no_track";

  /** Carries the repairs out. */
  interface Hand {
    /** The next batch must look at it. */
    void dirty(KernelObject.Key key, ObjectKeeper.Why why);

    /** It is to be looked at then. */
    void later(KernelObject.Key key, long atNanos);

    /** Something is gone that we had. */
    void gone(String owner, KernelObject object, String cause);
  }

  private final Interfaces interfaces;
  private final VrrpListener listener;
  private final ObjectOwners claims;
  private final HeldObjects holdings;
  private final Hand hand;
  private final Set<KernelObject.Key> suspects = new LinkedHashSet<>();
  private final Set<KernelObject.Key> untrackedSuspects = new LinkedHashSet<>();
  private int nextPath;

  Repair(
      Interfaces interfaces,
      VrrpListener listener,
      ObjectOwners claims,
      HeldObjects holdings,
      Hand hand) {
    this.interfaces = interfaces;
    this.listener = listener;
    this.claims = claims;
    this.holdings = holdings;
    this.hand = hand;
  }

  /** The monitor reports that an address is gone; whether it still is shows after all news. */
  public void addressRemoved(InterfaceAddress removed) {
    KernelObject.Key key = holdings.at(removed);
    if (key != null) {
      suspects.add(key);
    }
    suspectRoutes();
  }

  /** The monitor reports that a route is gone. */
  public void routeRemoved(Route route) {
    Prefix destination =
        route.destination() == null ? null : new Prefix(route.destination(), route.prefixLength());
    for (KernelObject.Key path : holdings.paths()) {
      if (path instanceof KernelObject.Key.OfRoute(RouteSpec.Identity own, _)
          && (own.table() == route.table() || own.table() == KernelObject.TABLE_OF_DEVICE)
          && Objects.equals(own.destination(), destination)) {
        suspects.add(path);
      }
    }
  }

  /** A rule is gone, or a link or address changed: IPv4 routes then go without a word. */
  public void suspectRoutes() {
    suspects.addAll(holdings.paths());
  }

  /**
   * Nothing was heard of them, which may be wrong: the next ones are to be looked at. Three looks
   * take in all of them.
   */
  public void suspectSomeRoutes() {
    List<KernelObject.Key> paths = List.copyOf(holdings.paths());
    int part = Math.min(paths.size(), Math.max(LEAST, (paths.size() + PART - 1) / PART));
    for (int i = 0; i < part; i++) {
      nextPath = nextPath + 1 < paths.size() ? nextPath + 1 : 0;
      suspects.add(paths.get(nextPath));
    }
  }

  /** News were lost: everything is to be looked at. */
  public void suspectAll() {
    suspects.addAll(holdings.keys());
  }

  /** This one is to be looked at. */
  void suspect(KernelObject.Key key) {
    suspects.add(key);
  }

  /** Whether it may be gone. */
  boolean suspected(KernelObject.Key key) {
    return suspects.contains(key);
  }

  /** Whether {@link #examine} has anything to do. */
  boolean pending() {
    return !suspects.isEmpty();
  }

  /** Looks at what may be gone, after all news are in. */
  void examine(long nowNanos) {
    if (suspects.isEmpty()) {
      return;
    }
    List<KernelObject.Key> keys = List.copyOf(suspects);
    suspects.clear();
    for (KernelObject.Key key : keys) {
      HeldObjects.Holding holding = holdings.get(key);
      if (holding == null || !holding.held || holding.adopted || claims.wanted(key) == null) {
        continue;
      }
      if (key instanceof KernelObject.Key.OfAddress) {
        addressSuspected(holding, key, nowNanos);
      } else if (holding.object.tracked()) {
        if (holding.notBeforeNanos > nowNanos) {
          hand.later(key, holding.notBeforeNanos);
        } else {
          // Adding it again shows it: where it still is, the kernel refuses.
          hand.dirty(key, ObjectKeeper.REPAIR);
        }
      } else {
        untrackedSuspects.add(key);
      }
    }
  }

  /** Whether routes or rules with {@code no_track} wait for an {@link #untrackedCheck}. */
  public boolean untrackedPending() {
    return !untrackedSuspects.isEmpty();
  }

  /** The question about those, for another thread; its answer goes to {@link #onUntracked}. */
  public UntrackedCheck untrackedCheck() {
    List<UntrackedCheck.Path> paths = new ArrayList<>();
    for (KernelObject.Key key : untrackedSuspects) {
      HeldObjects.Holding holding = holdings.get(key);
      if (holding != null) {
        paths.add(new UntrackedCheck.Path(holding.object, holding.renewedNanos));
      }
    }
    untrackedSuspects.clear();
    return new UntrackedCheck(paths, interfaces);
  }

  /** Notes which are missing, and which are there again. */
  public void onUntracked(UntrackedCheck check, Set<KernelObject> missing) {
    for (UntrackedCheck.Path path : check.paths()) {
      HeldObjects.Holding holding = holdings.get(path.object().key());
      if (holding == null || !holding.held) {
        continue;
      }
      if (holding.renewedNanos != path.addedNanos()) {
        suspects.add(path.object().key());
      } else if (!missing.contains(path.object())) {
        holding.failure = "";
      } else if (holding.failure.isEmpty()) {
        noteLoss(holding);
      }
    }
  }

  private void noteLoss(HeldObjects.Holding holding) {
    holding.failure = NOT_RESTORED;
    hand.gone(holding.owner, holding.object, "removed by someone else; no_track");
  }

  private void addressSuspected(HeldObjects.Holding holding, KernelObject.Key key, long nowNanos) {
    if (!(holding.object instanceof KernelObject.Address(String device, VirtualAddress va))
        || interfaces
            .find(holding.ifindex, va.address(), KernelRequestBuilder.length(va))
            .isPresent()) {
      return;
    }
    holding.held = false;
    holdings.left(va, holding.ifindex);
    if (holding.object.tracked() && interfaces.byIndex(holding.ifindex).isEmpty()) {
      // Gone with its interface: it comes when that comes, or now where it is back already.
      if (interfaces.byName(device).isPresent()) {
        hand.dirty(key, ObjectKeeper.INTERFACE_THERE);
      }
      return;
    }
    if (Leases.over(holding, nowNanos)) {
      hand.gone(holding.owner, holding.object, "its lease expired because the daemon stalled");
      hand.dirty(key, ObjectKeeper.REPAIR);
      return;
    }
    if (!holding.object.tracked()) {
      holding.abandoned = true;
      noteLoss(holding);
      return;
    }
    holding.stolen = true;
    long at = token(holding, nowNanos);
    if (at <= nowNanos) {
      hand.dirty(key, ObjectKeeper.REPAIR);
    } else {
      hand.later(key, at);
    }
  }

  /** The earliest time of the next repair of this object; reports once that there are too many. */
  long token(HeldObjects.Holding holding, long nowNanos) {
    TokenBucket bucket = holding.bucket;
    if (bucket == null) {
      bucket = new TokenBucket(REPAIRS_AT_ONCE, REPAIR_PERIOD_NANOS, nowNanos);
      holding.bucket = bucket;
    }
    long at = bucket.take(nowNanos);
    if (at > nowNanos && !holding.limitTold) {
      holding.limitTold = true;
      listener.on(
          new VrrpEvent.Warning(
              holding.owner,
              holding.object.words()
                  + " is repeatedly removed by another program, and restored at most once a"
                  + " second: find out what else manages the interface"));
    }
    return at;
  }
}
