package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.driver.kernel.HeldObjects.Holding;
import dev.sluice.vrrp.machine.VrrpTimers;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.Lifetime;
import dev.sluice.vrrp.objects.ObjectDifference;
import dev.sluice.vrrp.objects.ObjectOwners;
import dev.sluice.vrrp.objects.SubnetRoute;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Makes the kernel hold what is wanted: addresses, routes and rules of the instances that are
 * MASTER, and those of the daemon. Take-over, reload, repair and a device that comes late are one
 * path: a key becomes dirty, and {@link #flush} does what {@link ObjectDifference} says about all
 * dirty keys in one batch.
 *
 * <p>A request that the kernel refuses is tried again, less and less often.
 *
 * <p>{@link Repair} finds objects that others removed; {@link Leases} renew lifetimes; what a
 * killed predecessor left is {@link LeftoverObjects}'s.
 */
public final class ObjectKeeper {
  /** The owner of objects that exist in every state. */
  public static final String DAEMON = "";

  private static final long RETRY_LEAST_NANOS = 100_000_000L;
  private static final long RETRY_MOST_NANOS = 30_000_000_000L;

  /** The owners of objects, as the keeper sees them. */
  public interface Owners {
    /** Seconds of the lease that an instance's addresses have now; 0: none. */
    long leaseSeconds(String instance);

    /** Whether adverts leave from this address. */
    boolean speaksFrom(InetAddress address);

    /** An address came other than by a takeover: it must be announced. */
    void cameLate(String instance, KernelObject.Address address, int ifindex, boolean repaired);

    /** Something was put back. */
    void restored(String instance);
  }

  /** Why a key is dirty. */
  record Why(String cause, boolean late) {}

  static final Why REPAIR = new Why("put back", true);
  private static final Why RELOAD = new Why("no_track, set again by the reload", true);
  static final Why INTERFACE_THERE = new Why("its interface exists", true);

  /** A key to look at again. */
  private record Later(long atNanos, KernelObject.Key key) {}

  private final KernelRequests requests;
  private final Interfaces interfaces;
  private final VrrpListener listener;
  private final Owners owners;

  private final ObjectOwners claims = new ObjectOwners();
  private final HeldObjects holdings = new HeldObjects();
  private final DirtyKeys dirty = new DirtyKeys();
  private final DelayedRemovals delayed = new DelayedRemovals(claims, holdings, dirty);
  private final PriorityQueue<Later> later =
      new PriorityQueue<>(Comparator.comparingLong(Later::atNanos));

  /** Whether an object may be gone. */
  private final Predicate<KernelObject.Key> suspected = this::suspected;

  private final Leases.Refused refused = this::notRenewed;
  private final ObjectEvents events;
  private final Repair repair;
  private final Leases leases;
  private final PermanentAddresses own;
  private final LeftoverObjects leftovers;

  public ObjectKeeper(
      KernelRequests requests, Interfaces interfaces, VrrpListener listener, Owners owners) {
    this.requests = requests;
    this.interfaces = interfaces;
    this.listener = listener;
    this.owners = owners;
    events = new ObjectEvents(listener);
    repair = new Repair(interfaces, listener, claims, holdings, new Mending());
    leases = new Leases(requests, holdings, owners);
    own = new PermanentAddresses(holdings, listener, owners);
    leftovers = new LeftoverObjects(interfaces, claims, holdings, own);
  }

  /** Finds what others took away. */
  public Repair repair() {
    return repair;
  }

  /** The objects that stay until their connections are reset. */
  public DelayedRemovals delayed() {
    return delayed;
  }

  private final class Mending implements Repair.Hand {
    @Override
    public void dirty(KernelObject.Key key, Why why) {
      dirty.add(key, why);
    }

    @Override
    public void later(KernelObject.Key key, long atNanos) {
      later.add(new Later(atNanos, key));
    }

    @Override
    public void gone(String owner, KernelObject object, String cause) {
      events.gone(owner, object, cause);
    }
  }

  // --- what is wanted ---------------------------------------------------------------------------

  /**
   * Makes this all that an owner wants; {@link #flush} then does it.
   *
   * @param late whether what comes must be announced by itself (not at a takeover)
   * @param cause why something goes
   */
  public void want(String owner, List<KernelObject> objects, boolean late, String cause) {
    Set<KernelObject.Key> changed = claims.set(owner, objects);
    Why why = new Why(cause, late);
    changed.forEach(key -> dirty.replace(key, why));
    leftovers.end(owner).forEach(key -> dirty.add(key, why));
    for (KernelObject object : objects) {
      Holding holding = holdings.get(object.key());
      if (holding != null && holding.abandoned) {
        holding.abandoned = false;
        dirty.add(object.key(), why);
      }
    }
  }

  /**
   * Sets all wanted objects with {@code no_track} again, as keepalived does at a reload. Those that
   * are still there, too: the kernel may remove them with an address that the same reload removes.
   */
  public void restoreUntracked() {
    for (KernelObject.Key key : claims.keys()) {
      Holding holding = holdings.get(key);
      if (holding != null && !holding.own && !holding.object.tracked()) {
        holding.abandoned = false;
        dirty.add(key, RELOAD);
      }
    }
  }

  /** Gives owners new names; the kernel sees nothing of it. */
  public void rename(Map<String, String> names) {
    claims.rename(names);
    leftovers.rename(names);
    for (Holding holding : holdings.all()) {
      holding.owner = names.getOrDefault(holding.owner, holding.owner);
    }
  }

  /** The objects that an owner wants. */
  public List<KernelObject> wantedBy(String owner) {
    return claims.of(owner);
  }

  /** An owner wants nothing any more, and what was adopted for it goes, too. */
  public void release(String owner, String cause) {
    want(owner, List.of(), false, cause);
  }

  /** Whether a lease runs on any of these, see {@link LeftoverObjects#leased}. */
  public boolean leased(List<KernelObject> objects) {
    return leftovers.leased(objects);
  }

  /**
   * Takes over what a killed predecessor left, see {@link LeftoverObjects#adopt}; false: nothing.
   */
  public boolean adopt(String owner, List<KernelObject> objects, @Nullable InetAddress except) {
    boolean any = leftovers.adopt(owner, objects, except);
    if (any) {
      leftovers.of(owner).forEach(dirty::remove);
    }
    return any;
  }

  /** Whether something that was adopted for this instance waits for its election. */
  public boolean adopted(String owner) {
    return leftovers.waiting(owner);
  }

  /** Removes addresses with our mark that nobody has configured. */
  public void sweep(Collection<KernelObject> configured, Predicate<InetAddress> ours) {
    Why why = new Why("left behind by the previous daemon, no longer configured", false);
    leftovers.stale(configured, ours).forEach(key -> dirty.replace(key, why));
  }

  // --- what the kernel holds --------------------------------------------------------------------

  private @Nullable KernelObject held(KernelObject.Key key) {
    Holding holding = holdings.get(key);
    if (holding == null || !holding.held) {
      return null;
    }
    // An adopted object is added again, over the present one.
    return holding.adopted && claims.wanted(key) != null ? null : holding.object;
  }

  /** Why the kernel has not got what is wanted, in words; empty: it has, or was not asked yet. */
  public String failure(KernelObject.Key key) {
    Holding holding = holdings.get(key);
    return holding == null || holding.held ? "" : holding.failure;
  }

  /** The wanted routes, rules and static addresses that the kernel lacks. */
  public List<VrrpSnapshot.Missing> missing() {
    List<VrrpSnapshot.Missing> all = new ArrayList<>();
    for (Holding holding : holdings.all()) {
      if (holding.failure.isEmpty() || claims.wanted(holding.object.key()) == null) {
        continue;
      }
      if (holding.object instanceof KernelObject.Address
          ? !holding.held && holding.owner.equals(DAEMON)
          : SubnetRoute.isOther(holding.object.key())) {
        all.add(new VrrpSnapshot.Missing(holding.owner, holding.object.words(), holding.failure));
      }
    }
    return all;
  }

  /** The device that has an address of ours; 0: none has. */
  public int ifindex(KernelObject.Address address) {
    Holding holding = holdings.get(address.key());
    return holding != null && holding.held && !holding.adopted ? holding.ifindex : 0;
  }

  /** Whether an address is one that we, or a predecessor, set. */
  public boolean holds(InterfaceAddress address) {
    KernelObject.Key key = holdings.at(address);
    Holding holding = key == null ? null : holdings.get(key);
    return holding != null && !holding.own;
  }

  /** A request that was sent, to be matched with its answer. */
  private record Sent(KernelObject object, Kind kind, int ifindex) {
    enum Kind {
      GO,
      CLEAR,
      COME
    }
  }

  /** Whether {@link #flush} must be called again. */
  public boolean more() {
    return dirty.any();
  }

  /** Does what is due, in one batch; a part of it where there is {@link #more}. */
  public void flush(long nowNanos) {
    if (!dirty.any()) {
      return;
    }
    Map<KernelObject.Key, Why> whys =
        dirty.batch(holdings.paths().stream().anyMatch(SubnetRoute::isOther));
    delayed.holdBack(whys, nowNanos);
    ObjectDifference difference = ObjectDifference.of(whys.keySet(), claims::wanted, this::held);
    List<Sent> sent = new ArrayList<>();
    for (KernelObject object : difference.go()) {
      Holding holding = Objects.requireNonNull(holdings.get(object.key()));
      if (holding.own) {
        leave(holding);
      } else {
        remove(object, holding.ifindex, Sent.Kind.GO, sent);
      }
    }
    for (KernelObject object : difference.come()) {
      come(object, sent, nowNanos);
    }
    whys.forEach((key, why) -> {
      KernelObject held = held(key);
      if ((why.equals(REPAIR) || why.equals(RELOAD))
          && held != null
          && held.equals(claims.wanted(key))) {
        come(held, sent, nowNanos);
      }
    });
    List<KernelRequests.Answer> answers = requests.send();
    for (int i = 0; i < sent.size(); i++) {
      Sent one = sent.get(i);
      Why why = Objects.requireNonNull(whys.get(one.object().key()));
      KernelRequests.Answer answer = answers.get(i);
      switch (one.kind()) {
        case GO -> gone(one, answer, why);
        case CLEAR -> {}
        case COME -> came(one, answer, why, nowNanos);
      }
    }
    for (KernelObject.Key key : whys.keySet()) {
      Holding holding = holdings.get(key);
      if (holding != null && !holding.held && claims.wanted(key) == null) {
        holdings.remove(key);
      }
    }
  }

  private void remove(KernelObject object, int ifindex, Sent.Kind kind, List<Sent> sent) {
    try {
      switch (object) {
        case KernelObject.Address address -> requests.remove(address, ifindex);
        case KernelObject.Route route -> requests.remove(route);
        case KernelObject.Rule rule -> requests.remove(rule);
      }
      sent.add(new Sent(object, kind, ifindex));
    } catch (IllegalArgumentException e) {
      // The object is gone with its device; or it never could be asked for.
      if (kind == Sent.Kind.GO) {
        forget(object);
      }
    }
  }

  private void come(KernelObject object, List<Sent> sent, long nowNanos) {
    Holding holding = holdings.begin(object, claims.owner(object.key()));
    holding.owner = claims.owner(object.key());
    if (holding.abandoned) {
      return;
    }
    switch (object) {
      case KernelObject.Address(String device, VirtualAddress va) -> {
        Link link = interfaces.byName(device).orElse(null);
        if (link == null) {
          events.failed(
              holding,
              object,
              device.isEmpty()
                  ? "no interface: write dev NAME after it"
                  : "interface "
                      + device
                      + " does not exist; it is added when the interface appears");
          return;
        }
        InterfaceAddress is =
            interfaces
                .find(link.index(), va.address(), KernelRequestBuilder.length(va))
                .orElse(null);
        boolean ours = holding.held && !holding.adopted && !holding.own;
        if (is != null && !ours && own.include(is)) {
          own.hold(holding, (KernelObject.Address) object, is);
          return;
        }
        holding.own = false;
        holding.leaseSeconds = owners.leaseSeconds(holding.owner);
        Lifetime lifetime = Lifetime.of(va, holding.leaseSeconds);
        InterfaceAddress wanted = KernelRequestBuilder.address(va, link.index(), lifetime);
        if (is != null && !alike(is, wanted, link.name())) {
          remove(object, link.index(), Sent.Kind.CLEAR, sent);
        }
        requests.put((KernelObject.Address) object, link.index(), lifetime);
        sent.add(new Sent(object, Sent.Kind.COME, link.index()));
      }
      case KernelObject.Route _, KernelObject.Rule _ -> {
        if (holding.adopted) {
          remove(object, 0, Sent.Kind.CLEAR, sent);
        }
        try {
          ask(object);
          sent.add(new Sent(object, Sent.Kind.COME, 0));
        } catch (IllegalArgumentException e) {
          holding.held = false;
          holding.adopted = false;
          events.failed(holding, object, Objects.requireNonNullElse(e.getMessage(), e.toString()));
        }
      }
    }
    holding.renewedNanos = nowNanos;
  }

  private void leave(Holding holding) {
    if (holding.object instanceof KernelObject.Address(String _, VirtualAddress va)) {
      holdings.left(va, holding.ifindex);
    }
    holding.own = false;
    Holding _ = forget(holding.object);
  }

  private void ask(KernelObject object) {
    switch (object) {
      case KernelObject.Route route -> requests.put(route);
      case KernelObject.Rule rule -> requests.put(rule);
      case KernelObject.Address _ -> throw new IllegalStateException("addresses are put");
    }
  }

  /** Whether the kernel's address differs from the wanted one in its lifetime at most. */
  private static boolean alike(InterfaceAddress is, InterfaceAddress wanted, String device) {
    int lasting = is.ipv4() ? InterfaceAddress.NOPREFIXROUTE : InterfaceAddress.HOME;
    return (is.flags() & lasting) == (wanted.flags() & lasting)
        && (wanted.metric() == 0 || is.metric() == wanted.metric())
        && (!is.ipv4()
            || (is.scope() == wanted.scope()
                && Objects.requireNonNullElse(is.label(), device)
                    .equals(Objects.requireNonNullElse(wanted.label(), device))));
  }

  private void gone(Sent sent, KernelRequests.Answer answer, Why why) {
    Holding holding = forget(sent.object());
    if (holding == null) {
      return;
    }
    if (sent.object() instanceof KernelObject.Address(String _, VirtualAddress va)) {
      holdings.left(va, sent.ifindex());
      boolean _ =
          interfaces.remove(KernelRequestBuilder.address(va, sent.ifindex(), Lifetime.of(va, 0)));
    }
    if (!answer.ok()) {
      events.failed(holding.owner, sent.object(), answer.failure());
    } else if (!answer.already()) {
      events.gone(holding.owner, sent.object(), why.cause());
    }
  }

  private @Nullable Holding forget(KernelObject object) {
    KernelObject.Key key = object.key();
    Holding holding = holdings.get(key);
    if (holding != null) {
      holding.held = false;
      holding.adopted = false;
      if (claims.wanted(key) == null) {
        holdings.remove(key);
      }
    }
    return holding;
  }

  private void came(Sent sent, KernelRequests.Answer answer, Why why, long nowNanos) {
    KernelObject object = sent.object();
    Holding holding = Objects.requireNonNull(holdings.get(object.key()));
    boolean suspected = holding.held && !holding.adopted;
    holding.object = object;
    if (answer.already() && suspected) {
      return; // still there: the suspicion was wrong
    }
    holding.adopted = false;
    if (!answer.ok() || answer.already()) {
      holding.held = false;
      events.failed(
          holding,
          object,
          answer.ok()
              ? "the kernel already has an equivalent one; ours is added when that one is removed"
              : answer.failure());
      holding.retryNanos =
          Math.min(RETRY_MOST_NANOS, Math.max(RETRY_LEAST_NANOS, holding.retryNanos * 2));
      later.add(new Later(nowNanos + holding.retryNanos, object.key()));
      return;
    }
    boolean reloaded = why.equals(RELOAD);
    boolean repaired = !reloaded && (holding.stolen || suspected);
    boolean wasThere = reloaded && suspected && holding.ifindex == sent.ifindex();
    holding.held = true;
    holding.stolen = false;
    holding.ifindex = sent.ifindex();
    holding.failure = "";
    holding.retryNanos = 0;
    if (object instanceof KernelObject.Address(String device, VirtualAddress va)) {
      holdings.settled(object.key(), va, sent.ifindex());
      boolean _ =
          interfaces.put(
              KernelRequestBuilder.address(
                  va, sent.ifindex(), Lifetime.of(va, holding.leaseSeconds)));
      leases.begun(holding, nowNanos);
      if (wasThere) {
        return;
      }
      if (!repaired) {
        listener.on(new VrrpEvent.AddressAdded(holding.owner, va.address(), device));
      }
      if (why.late() || repaired) {
        owners.cameLate(holding.owner, (KernelObject.Address) object, sent.ifindex(), repaired);
      }
    } else if (!repaired) {
      listener.on(new VrrpEvent.ObjectChanged(holding.owner, object.words(), true, why.cause()));
    }
    if (repaired) {
      holding.restored++;
      if (suspected) {
        holding.notBeforeNanos = repair.token(holding, nowNanos);
      }
      owners.restored(holding.owner);
      listener.on(new VrrpEvent.Restored(holding.owner, object.words(), holding.restored));
    }
  }

  private boolean suspected(KernelObject.Key key) {
    return repair.suspected(key);
  }

  private void notRenewed(Holding holding, String text) {
    events.failed(holding, holding.object, text);
  }

  // --- what others do ---------------------------------------------------------------------------

  /** A device came, was renamed or came up: what waited for it is tried again. */
  public void linkChanged() {
    for (KernelObject.Key key : claims.keys()) {
      Holding holding = holdings.get(key);
      if (holding != null && !holding.held && !holding.abandoned) {
        dirty.add(key, INTERFACE_THERE);
      }
    }
    repair.suspectRoutes();
  }

  // --- time -------------------------------------------------------------------------------------

  /** The time at which {@link #tick} is due. */
  public long deadlineNanos() {
    if (repair.pending() || dirty.any()) {
      return 0;
    }
    Later next = later.peek();
    return Math.min(
        Math.min(leases.deadlineNanos(), delayed.deadlineNanos()),
        next == null ? VrrpTimers.NONE : next.atNanos());
  }

  /** Does what the time brings; {@link #flush} must follow. */
  public void tick(long nowNanos) {
    repair.examine(nowNanos);
    delayed.tick(nowNanos);
    Later next = later.peek();
    while (next != null && next.atNanos() <= nowNanos) {
      later.remove();
      due(next.key());
      next = later.peek();
    }
    leases.tick(nowNanos, suspected, refused);
  }

  private void due(KernelObject.Key key) {
    Holding holding = holdings.get(key);
    if (holding == null || holding.abandoned || claims.wanted(key) == null) {
      return;
    }
    if (holding.held) {
      repair.suspect(key);
    } else {
      dirty.add(key, REPAIR);
    }
  }

  /** The lease of an instance began or ended: its addresses get their new lifetime. */
  public void leaseChanged(String owner) {
    leases.changed(owner, claims.of(owner));
  }
}
