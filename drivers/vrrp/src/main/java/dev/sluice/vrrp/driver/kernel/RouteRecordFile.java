package dev.sluice.vrrp.driver.kernel;

import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.PolicyRoutingRule;
import dev.sluice.linux.netlink.RouteRequest;
import dev.sluice.linux.netlink.RtnetlinkBatch;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.device.InterfaceTable;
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
 * Records the configured routes and rules in a runtime file, so that the next daemon can clean them
 * up after a kill, even if its own configuration no longer contains them. The kernel's tables
 * cannot identify them: they carry keepalived's protocol number, and keepalived may run on the same
 * host.
 *
 * <p>At startup, every recorded route or rule that is in the kernel becomes a leftover. The new
 * configuration may lack a leftover by accident, so it is not removed immediately. It stays while
 * its instance is MASTER or may resume as MASTER, and a static leftover stays as well. The next
 * reload or the stop removes all leftovers.
 *
 * <p>{@code VrrpEventLoop} creates this object before the VRRP thread starts, and then uses it only
 * on that thread. The file is written on another thread.
 */
public final class RouteRecordFile {
  private static final long RETRY_INTERVAL_NANOS = 1_000_000_000L;
  private static final long FINAL_WRITE_TIMEOUT_MILLIS = 1000;

  /**
   * Identifies a route or rule by its protocol number and its signature, a canonical text (see
   * {@link RouteSignatures}). Each line of the file holds an entry and its owner, which is the name
   * of a VRRP instance, or empty for a static route or rule.
   */
  private record Entry(int protocol, String signature) {}

  /** A route or rule that a killed daemon has left in the kernel. */
  private record Leftover(
      String owner, List<Entry> entries, String description, Consumer<RtnetlinkBatch> delete) {}

  private final StateFile file;
  private final String header;
  private final RtnetlinkClient netlink;
  private final VrrpListener listener;
  private final EventLoop.Timer retry;
  private final List<Leftover> leftovers = new ArrayList<>();
  private Map<Entry, String> configured = Map.of();

  /** The text that was last loaded or submitted for writing, or null if there should be no file. */
  private @Nullable String storedText;

  /**
   * Loads the file and, if it exists, searches the kernel's tables for leftovers. This may be slow,
   * so it must not run on the VRRP thread.
   *
   * @param writeExecutor runs the writes to the file
   */
  public RouteRecordFile(
      Path path,
      Executor writeExecutor,
      EventLoop loop,
      RtnetlinkClient netlink,
      InterfaceTable interfaces,
      VrrpListener listener) {
    this.netlink = netlink;
    this.listener = listener;
    String bootId = Sysctl.read("kernel.random.boot_id").orElse("");
    header = "sluice routes 1 " + bootId + " " + NetworkNamespace.currentInode();
    file =
        StateFile.runtime(
            path,
            "records of the virtual routes and rules",
            "rw-r--r--",
            StateFileChecksum.SECOND_LINE,
            writeExecutor);
    retry = loop.timer(this::retry);
    Map<Entry, String> recorded = file.load(this::parse).orElse(null);
    if (recorded != null) {
      storedText = format(recorded);
      try {
        findLeftovers(recorded, interfaces);
      } catch (SyscallException e) {
        warn("", "routes and rules of a killed daemon may stay: " + e.getMessage());
      }
    }
  }

  /**
   * Parses the file into the owner of each entry. A file from another boot or network namespace
   * yields an empty map.
   */
  private Map<Entry, String> parse(String text) {
    Map<Entry, String> owners = new HashMap<>();
    List<String> lines = text.lines().toList();
    if (lines.getFirst().equals(header)) {
      for (String line : lines.subList(1, lines.size())) {
        String[] fields = line.split("\t", 3);
        owners.put(new Entry(Integer.parseInt(fields[0]), fields[1]), fields[2]);
      }
    }
    return owners;
  }

  private String format(Map<Entry, String> owners) {
    StringBuilder text = new StringBuilder(header).append('\n');
    owners.forEach((entry, owner) ->
        text.append(entry.protocol() + "\t" + entry.signature() + "\t" + owner + "\n"));
    return text.toString();
  }

  private void findLeftovers(Map<Entry, String> recorded, InterfaceTable interfaces) {
    for (PolicyRoutingRule rule : netlink.rules()) {
      Entry entry = new Entry(rule.protocol(), RouteSignatures.of(rule));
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
            RouteSignatures.of(route, devices).stream()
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
   * Records the routes and rules of a configuration. Leftovers that the configuration contains are
   * left to {@link KernelObjectManager} from now on. Leftovers that compete with a configured route
   * are removed. On a reload, all other leftovers are removed as well.
   */
  public void configure(Map<String, List<KernelObject>> byOwner, boolean reload) {
    Map<Entry, String> newEntries = new LinkedHashMap<>();
    Set<String> routeIdentities = new HashSet<>();
    byOwner.forEach((owner, objects) -> {
      for (KernelObject object : objects) {
        for (String signature : RouteSignatures.of(object)) {
          newEntries.put(new Entry(RouteSignatures.protocol(object), signature), owner);
          routeIdentities.add(RouteSignatures.withoutNextHop(signature));
        }
      }
    });
    configured = newEntries;
    leftovers.removeIf(leftover -> newEntries.keySet().containsAll(leftover.entries()));
    removeLeftovers(leftover ->
        reload
            || routeIdentities.contains(
                RouteSignatures.withoutNextHop(leftover.entries().getFirst().signature())));
    store();
  }

  /** Removes the leftovers of all owners that do not match the filter. */
  public void retainLeftoversOf(Predicate<String> ownerFilter) {
    int before = leftovers.size();
    if (before > 0) {
      removeLeftovers(leftover -> !ownerFilter.test(leftover.owner()));
      if (leftovers.size() < before) {
        store();
      }
    }
  }

  /**
   * Removes all leftovers and deletes the file, for a clean stop. Call it after {@link
   * KernelObjectManager} has removed its objects.
   */
  public void finish() {
    configure(Map.of(), true);
    file.await(FINAL_WRITE_TIMEOUT_MILLIS);
  }

  private void removeLeftovers(Predicate<Leftover> filter) {
    List<Leftover> toRemove = leftovers.stream().filter(filter).toList();
    if (toRemove.isEmpty()) {
      return;
    }
    RtnetlinkBatch batch = netlink.batch();
    toRemove.forEach(leftover -> leftover.delete().accept(batch));
    List<RtnetlinkBatch.Outcome> outcomes = batch.send();
    leftovers.removeAll(toRemove);
    for (int i = 0; i < toRemove.size(); i++) {
      Leftover leftover = toRemove.get(i);
      SyscallException failure = outcomes.get(i).failure();
      if (failure != null) {
        warn(leftover.owner(), String.valueOf(failure.getMessage()));
      } else if (!outcomes.get(i).already()) {
        String cause = "left behind by the previous daemon, no longer configured";
        listener.on(
            new VrrpEvent.ObjectChanged(leftover.owner(), leftover.description(), false, cause));
      }
    }
  }

  private void store() {
    Map<Entry, String> all = new LinkedHashMap<>(configured);
    leftovers.forEach(
        leftover -> leftover.entries().forEach(entry -> all.put(entry, leftover.owner())));
    String text = all.isEmpty() ? null : format(all);
    if (!Objects.equals(text, storedText)) {
      storedText = text;
      file.save(text);
      retry.after(RETRY_INTERVAL_NANOS);
    }
  }

  private void retry() {
    if (!file.isWritten() || file.writeError() != null) {
      file.tick();
      retry.after(RETRY_INTERVAL_NANOS);
    }
  }

  private void warn(String owner, String text) {
    listener.on(new VrrpEvent.Warning(owner, text));
  }
}
