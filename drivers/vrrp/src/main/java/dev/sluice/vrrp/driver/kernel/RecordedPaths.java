package dev.sluice.vrrp.driver.kernel;

import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteBatch;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.RouteRequest;
import dev.sluice.linux.netlink.RuleRequest;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.objects.KernelObject;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Records the configured routes and rules in a file, so that the successor of a killed daemon finds
 * them even if its configuration lacks them. The kernel cannot tell: they carry keepalived's
 * protocol number, and a keepalived may run on the same machine.
 *
 * <p>The configuration may lack them by accident, so they stay while their instance is or may
 * become MASTER again, and static ones stay, too; until the next reload or the stop.
 */
public final class RecordedPaths {
  private static final long RETRY_NANOS = 1_000_000_000L;
  private static final long LAST_WRITE_MILLIS = 1000;

  /** A line of the file without its owner; see {@link PathSignatures}. */
  private record Entry(int protocol, String signature) {}

  /** A route or rule of a predecessor that is in the kernel. */
  private record Leftover(
      String owner, List<Entry> entries, String words, Consumer<RouteBatch> delete) {}

  private final StateFile file;
  private final String title;
  private final RouteNetlink netlink;
  private final VrrpListener listener;
  private final EventLoop.Timer retry;
  private final List<Leftover> leftovers = new ArrayList<>();
  private Map<Entry, String> configured = Map.of();

  /** The text of the file; null: there is none. */
  private @Nullable String stored;

  /**
   * Reads the file, and the kernel's tables if there is one: not for the VRRP thread.
   *
   * @param disk writes the file
   */
  public RecordedPaths(
      Path path,
      Executor disk,
      EventLoop loop,
      RouteNetlink netlink,
      Interfaces interfaces,
      VrrpListener listener) {
    this.netlink = netlink;
    this.listener = listener;
    String boot = Sysctl.read("kernel.random.boot_id").orElse("");
    title = "sluice routes 1 " + boot + " " + NetworkNamespace.currentInode();
    file =
        StateFile.runtime(
            path,
            "records of the virtual routes and rules",
            "rw-r--r--",
            Checksum.SECOND_LINE,
            disk);
    retry = loop.timer(this::retry);
    Map<Entry, String> recorded = file.load(this::parse).orElse(null);
    if (recorded != null) {
      stored = text(recorded);
      try {
        findLeftovers(recorded, interfaces);
      } catch (SyscallException e) {
        warn("", "routes and rules of a killed daemon may stay: " + e.getMessage());
      }
    }
  }

  /** Owners by entry; none of another boot or network namespace. */
  private Map<Entry, String> parse(String text) {
    Map<Entry, String> owners = new HashMap<>();
    List<String> lines = text.lines().toList();
    if (lines.getFirst().equals(title)) {
      for (String line : lines.subList(1, lines.size())) {
        String[] fields = line.split("\t", 3);
        owners.put(new Entry(Integer.parseInt(fields[0]), fields[1]), fields[2]);
      }
    }
    return owners;
  }

  private String text(Map<Entry, String> owners) {
    StringBuilder text = new StringBuilder(title).append('\n');
    owners.forEach((entry, owner) ->
        text.append(entry.protocol() + "\t" + entry.signature() + "\t" + owner + "\n"));
    return text.toString();
  }

  private void findLeftovers(Map<Entry, String> recorded, Interfaces interfaces) {
    for (RuleRequest rule : netlink.rules()) {
      Entry entry = new Entry(rule.protocol(), PathSignatures.of(rule));
      String owner = recorded.get(entry);
      if (owner != null) {
        leftovers.add(new Leftover(owner, List.of(entry), rule.text(), b -> b.delete(rule)));
      }
    }
    Map<Integer, String> devices =
        interfaces.links().stream().collect(Collectors.toMap(Link::index, Link::name));
    for (int protocol : recorded.keySet().stream().map(Entry::protocol).distinct().toList()) {
      for (RouteRequest route : netlink.routes(protocol)) {
        List<Entry> entries =
            PathSignatures.of(route, devices).stream()
                .map(signature -> new Entry(route.protocol(), signature))
                .filter(recorded::containsKey)
                .toList();
        if (!entries.isEmpty()) {
          String owner = Objects.requireNonNull(recorded.get(entries.getFirst()));
          leftovers.add(
              new Leftover(owner, entries, "route " + route.text(), b -> b.delete(route)));
        }
      }
    }
  }

  /**
   * Records a configuration. Leftovers that it has are the {@link ObjectKeeper}'s from now on;
   * those in the place of one of its routes are removed, and with a reload all others.
   */
  public void configure(Map<String, List<KernelObject>> byOwner, boolean reload) {
    Map<Entry, String> next = new LinkedHashMap<>();
    Set<String> places = new HashSet<>();
    byOwner.forEach((owner, objects) -> {
      for (KernelObject object : objects) {
        for (String signature : PathSignatures.of(object)) {
          next.put(new Entry(PathSignatures.protocol(object), signature), owner);
          places.add(PathSignatures.withoutHop(signature));
        }
      }
    });
    configured = next;
    leftovers.removeIf(left -> next.keySet().containsAll(left.entries()));
    remove(left ->
        reload
            || places.contains(PathSignatures.withoutHop(left.entries().getFirst().signature())));
    store();
  }

  /** Removes the leftovers of all owners but those that pass. */
  public void keepOnly(Predicate<String> owners) {
    int before = leftovers.size();
    if (before > 0) {
      remove(left -> !owners.test(left.owner()));
      if (leftovers.size() < before) {
        store();
      }
    }
  }

  /** The orderly end, when the keeper has removed its objects: no leftover stays, and no file. */
  public void finish() {
    configure(Map.of(), true);
    file.await(LAST_WRITE_MILLIS);
  }

  private void remove(Predicate<Leftover> which) {
    List<Leftover> going = leftovers.stream().filter(which).toList();
    if (going.isEmpty()) {
      return;
    }
    leftovers.removeIf(which);
    RouteBatch batch = netlink.batch();
    going.forEach(left -> left.delete().accept(batch));
    List<RouteBatch.Outcome> outcomes = batch.send();
    for (int i = 0; i < going.size(); i++) {
      Leftover left = going.get(i);
      SyscallException failure = outcomes.get(i).failure();
      if (failure != null) {
        warn(left.owner(), String.valueOf(failure.getMessage()));
      } else if (!outcomes.get(i).already()) {
        String cause = "left behind by the previous daemon, no longer configured";
        listener.on(new VrrpEvent.ObjectChanged(left.owner(), left.words(), false, cause));
      }
    }
  }

  private void store() {
    Map<Entry, String> all = new LinkedHashMap<>(configured);
    leftovers.forEach(left -> left.entries().forEach(entry -> all.put(entry, left.owner())));
    String text = all.isEmpty() ? null : text(all);
    if (!Objects.equals(text, stored)) {
      stored = text;
      file.keep(text);
      retry.after(RETRY_NANOS);
    }
  }

  private void retry() {
    if (!file.isWritten() || file.refusal() != null) {
      file.tick();
      retry.after(RETRY_NANOS);
    }
  }

  private void warn(String owner, String text) {
    listener.on(new VrrpEvent.Warning(owner, text));
  }
}
