package dev.sluice.sync.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.KernelConnection;
import dev.sluice.lvs.connection.KernelConnectionTable;
import dev.sluice.lvs.connection.SyncedConnection;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives connection sync the table of the kernel's IPVS (docs/development/ipvs.md#the-relay).
 *
 * <p>A scan moves the kernel's sync messages into a log of changes, from which the peers read. A
 * peer that needs more than the log has gets a {@link KernelTableListing}. The messages are late
 * and omit handshakes, so while VIPs move, a scan lists the table instead, and logs the recent
 * entries that the peers do not have.
 */
public final class KernelConnectionStore implements ConnectionStore {
  /** The kernel holds a message back for up to 3 s, and its listing has whole seconds. */
  private static final int RECENT_SECONDS = 5;

  /** A copy must expire later than the original, whose latest packets may not be reported. */
  private static final int EXTRA_SECONDS = KernelConnectionTable.REFRESH_SECONDS + RECENT_SECONDS;

  private static final long LOG_RETENTION_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final int MAX_LOGGED = 1 << 17;
  private static final int PAGE_CONNECTIONS = 4_096;
  private static final long LISTING_CURSOR = 1L << 62;
  private static final long NANOS_PER_HUNDREDTH = 10_000_000;

  /** The changes that a scan has found, with idle times that count back from {@code nanos}. */
  private record Batch(long position, long scan, long nanos, List<SyncedConnection> connections) {}

  private record OpenListing(KernelTableListing listing, long readNanos) {}

  private record HandoverScan(long nanos, CompletableFuture<List<SyncedConnection>> result) {}

  private final KernelConnectionTable kernel;
  private final long tableId;
  private final LongSupplier clock;
  private final Executor lister;
  private final LocalServiceIndexCache readServices;
  private final LocalServiceIndexCache insertServices;
  private final LocalServiceIndexCache listServices;

  /**
   * The state in which the peers have each entry, by {@link ConnectionFingerprint}. The kernel
   * cannot tell an older copy from a newer one, so a former master must repeat as little as
   * possible. If two entries share a slot, or threads race for it, one is merely sent again.
   */
  private final int[] shared = new int[1 << 19];

  private final TemplateReplacer templates = new TemplateReplacer();
  private final List<byte[]> messages = new ArrayList<>();
  private final Deque<Batch> log = new ArrayDeque<>();
  private final SequencedMap<Long, OpenListing> listings = new LinkedHashMap<>();
  private Set<VirtualServer.Key> excluded = Set.of();
  private @Nullable HandoverScan handoverScan;
  private long lastPosition;
  private long lastListing = LISTING_CURSOR;
  private long lastScan;
  private long scanAgeNanos;
  private long ordinaryScanNanos;
  private long lastListingNanos = Long.MIN_VALUE;
  private int logged;
  private boolean lostMessages;

  /** Whether the last listing is the only report of some entries, which it may have skipped. */
  private boolean needsSecondListing;

  /** The log has all changes after this scan. */
  private long loggedAfter;

  /**
   * Creates a store without accessing the kernel.
   *
   * @param tableId a random number
   * @param lister runs the listings of a handover, which take seconds with a large table
   */
  public KernelConnectionStore(
      KernelConnectionTable kernel, long tableId, LongSupplier clock, Executor lister) {
    this.kernel = kernel;
    this.tableId = tableId;
    this.clock = clock;
    this.lister = lister;
    ordinaryScanNanos = clock.getAsLong();
    var services =
        new LocalServiceSupplier() {
          @Override
          public ServiceTable table() {
            return kernel.services();
          }

          @Override
          public ServiceTable.Timeouts timeouts() {
            return kernel.timeouts();
          }
        };
    readServices = new LocalServiceIndexCache(services);
    insertServices = new LocalServiceIndexCache(services);
    listServices = new LocalServiceIndexCache(services);
  }

  @Override
  public long table() {
    return tableId;
  }

  @Override
  public long contentsId() {
    return kernel.contentsId();
  }

  @Override
  public void tick() {
    send(templates.takeDue(clock.getAsLong()), readServices.current());
  }

  @Override
  public boolean isQuiet() {
    lostMessages |= !kernel.receive(messages::add);
    return messages.isEmpty() && !lostMessages;
  }

  @Override
  public long scan() {
    return scan(Set.of(), Set.of());
  }

  @Override
  public long scan(Set<VirtualServer.Key> exempt, Set<VirtualServer.Key> excludedServices) {
    if (handoverScan != null || needsSecondListing) {
      return scanByListing(excludedServices, false);
    }
    excluded = excludedServices;
    ordinaryScanNanos = clock.getAsLong();
    var converter = IpvsSyncEntryConverter.ofKernel(readServices.current());
    List<SyncedConnection> changed = new ArrayList<>();
    for (byte[] message : takeMessages()) {
      for (SyncEntry entry : IpvsSyncMessageReader.read(ByteBuffer.wrap(message), 0).entries()) {
        SyncedConnection connection = converter.toConnection(entry);
        if (connection != null) {
          boolean _ = markShared(connection);
          changed.add(connection);
        }
      }
    }
    return finishScan(changed, ordinaryScanNanos);
  }

  private List<byte[]> takeMessages() {
    List<byte[]> taken = isQuiet() ? List.of() : List.copyOf(messages);
    messages.clear();
    return taken;
  }

  @Override
  public long scanForHandover(Set<VirtualServer.Key> excludedServices) {
    return scanByListing(excludedServices, true);
  }

  private long scanByListing(Set<VirtualServer.Key> excludedServices, boolean replacesMessages) {
    excluded = excludedServices;
    if (handoverScan == null) {
      if (replacesMessages) {
        var _ = takeMessages(); // They are older than the listing.
      }
      needsSecondListing = replacesMessages;
      long now = clock.getAsLong();
      if (servesNothing()) {
        lastListingNanos = now;
        return finishScan(List.of(), now);
      }
      long since = ordinaryScanNanos;
      handoverScan =
          new HandoverScan(now, CompletableFuture.supplyAsync(() -> listRecent(since), lister));
    }
    HandoverScan running = handoverScan;
    // The caller has the links wait, so only a small table is waited for.
    CompletableFuture<Boolean> ended = running.result.handle((_, _) -> true);
    if (!ended.completeOnTimeout(false, 50, TimeUnit.MILLISECONDS).join()) {
      return 0;
    }
    handoverScan = null;
    // Older kernels skip an entry for each one that expires during a listing. So a scan vouches
    // only for the entries that have had two chances.
    List<SyncedConnection> found = running.result.join();
    long previous = Math.max(ordinaryScanNanos, lastListingNanos);
    lastListingNanos = running.nanos;
    return finishScan(found, previous);
  }

  private boolean servesNothing() {
    return kernel.services().services().stream().allMatch(s -> excluded.contains(s.key()));
  }

  /** Lists what the peers lack of the entries that the messages until then may not have had. */
  private List<SyncedConnection> listRecent(long sinceNanos) {
    var converter = new KernelEntryConverter(listServices.current());
    try (Stream<KernelConnection> entries = kernel.list()) {
      return entries
          .map(converter::convertInAnyState)
          .filter(Objects::nonNull)
          .filter(c -> c.idle() <= hundredthsSince(sinceNanos) + RECENT_SECONDS * 100)
          .filter(this::markShared)
          .limit(MAX_LOGGED)
          .toList();
    }
  }

  private int hundredthsSince(long nanos) {
    return (int) Math.min(1 << 30, (clock.getAsLong() - nanos) / NANOS_PER_HUNDREDTH);
  }

  /** Returns whether the peers have not had the connection in this state. */
  private boolean markShared(SyncedConnection connection) {
    int slot = (int) ConnectionFingerprint.ofEntry(connection) & (shared.length - 1);
    int before = shared[slot];
    shared[slot] = ConnectionFingerprint.ofContents(connection);
    return shared[slot] != before;
  }

  private long finishScan(List<SyncedConnection> changed, long startNanos) {
    changed.stream().filter(c -> c.state().isTemplate()).forEach(templates::remember);
    long now = clock.getAsLong();
    scanAgeNanos = now - startNanos;
    lastScan++;
    for (int from = 0; from < changed.size(); from += PAGE_CONNECTIONS) {
      var page = changed.subList(from, Math.min(changed.size(), from + PAGE_CONNECTIONS));
      log.add(new Batch(++lastPosition, lastScan, now, List.copyOf(page)));
    }
    logged += changed.size();
    while (!log.isEmpty()
        && (logged > MAX_LOGGED || now - log.getFirst().nanos > LOG_RETENTION_NANOS)) {
      Batch oldest = log.removeFirst();
      logged -= oldest.connections.size();
      loggedAfter = Math.max(loggedAfter, oldest.scan);
    }
    while (!listings.isEmpty()
        && now - listings.firstEntry().getValue().readNanos > LOG_RETENTION_NANOS) {
      listings.pollFirstEntry().getValue().listing.close(); // Its peer has gone.
    }
    if (lostMessages) {
      lostMessages = false;
      loggedAfter = lastScan;
    }
    return lastScan;
  }

  @Override
  public long scanAgeNanos() {
    return scanAgeNanos;
  }

  @Override
  public Page readChanges(long afterScan, long cursor) {
    if (afterScan == 0 || afterScan < loggedAfter || cursor >= LISTING_CURSOR) {
      return readListing(cursor);
    }
    for (Batch batch : log) {
      if (batch.scan > afterScan && batch.position >= cursor) {
        int age = hundredthsSince(batch.nanos);
        return new Page(
            batch.connections.stream().map(c -> c.agedBy(age)).toList(),
            batch.position == lastPosition ? -1 : batch.position + 1);
      }
    }
    return new Page(List.of(), -1);
  }

  /** Continues a listing, or begins one if the cursor names none that is still open. */
  private Page readListing(long cursor) {
    OpenListing open = listings.remove(cursor);
    if (open == null && servesNothing()) {
      return new Page(List.of(), -1);
    }
    KernelTableListing listing =
        open == null ? new KernelTableListing(kernel, clock) : open.listing;
    long next = -1;
    try {
      var page = listing.nextPage(new KernelEntryConverter(readServices.current()));
      if (listing.hasNextPage()) {
        next = ++lastListing;
        listings.put(next, new OpenListing(listing, clock.getAsLong()));
      }
      return new Page(page, next);
    } finally {
      if (next < 0) {
        listing.close();
      }
    }
  }

  @Override
  public InsertResult insert(List<SyncedConnection> connections) {
    return insert(connections, Set.of());
  }

  @Override
  public InsertResult insert(
      List<SyncedConnection> connections, Set<VirtualServer.Key> servedByPeers) {
    LocalServiceIndex services = insertServices.current();
    List<SyncedConnection> toSend = new ArrayList<>();
    int unknown = 0;
    for (SyncedConnection connection : connections) {
      VirtualServer.Key service = connection.server().service();
      unknown += services.service(service) == null ? 1 : 0;
      SyncedConnection next =
          connection.state().isTemplate()
              ? templates.onCopy(connection, servedByPeers.contains(service), clock.getAsLong())
              : withExtraTime(connection);
      if (next != null) {
        toSend.add(next);
      }
      boolean _ = markShared(connection);
    }
    send(toSend, services);
    return new InsertResult(connections.size() - unknown, unknown, 0);
  }

  private void send(List<SyncedConnection> connections, LocalServiceIndex services) {
    if (connections.isEmpty()) {
      return;
    }
    var converter = IpvsSyncEntryConverter.ofKernel(services);
    var buffer = ByteBuffer.allocate(KernelConnectionTable.MAX_MESSAGE_BYTES);
    var writer = new IpvsSyncMessageWriter(buffer, KernelConnectionTable.INBOUND_SYNC_ID);
    List<byte[]> batch = new ArrayList<>();
    for (SyncedConnection connection : connections) {
      SyncEntry entry = converter.toEntry(connection);
      if (entry != null && !writer.add(entry)) {
        batch.add(Arrays.copyOf(buffer.array(), writer.finish()));
        writer.clear();
        boolean _ = writer.add(entry);
      }
    }
    if (writer.entryCount() > 0) {
      batch.add(Arrays.copyOf(buffer.array(), writer.finish()));
      kernel.send(batch);
    }
  }

  private SyncedConnection withExtraTime(SyncedConnection connection) {
    ConnectionState state = connection.state();
    // The handshake may have been completed, here or there, and the connection may then stay idle.
    int seconds =
        state.isHandshake()
            ? ConnectionState.ESTABLISHED.timeoutSeconds(kernel.timeouts())
            : EXTRA_SECONDS;
    return connection.agedBy(-100 * seconds);
  }
}
