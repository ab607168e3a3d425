package dev.sluice.linux.netlink;

import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Stands in for IFA_PROTO on kernels that do not record who has added an address, so that {@link
 * InterfaceAddress#protocol} shows sluice's addresses on every kernel.
 *
 * <p>An address is recognized by the time at which the kernel created it. If it expires and
 * somebody else adds it again, it is therefore no longer sluice's. Thread-safe.
 */
public final class AddressMarks {

  /** The marks that apply to every address that this process reads from the kernel. */
  public static final AddressMarks OF_PROCESS = new AddressMarks(System::nanoTime);

  /** An address on an interface. */
  public record Location(int ifindex, InetAddress address, int prefixLength) {}

  /** For this long after a request, an address at its location is taken for the result. */
  private static final long RESULT_NANOS = 5_000_000_000L;

  private final LongSupplier clock;
  private final Map<Location, Long> requestedAt = new ConcurrentHashMap<>();
  private final Map<Location, Long> createdAt = new ConcurrentHashMap<>();
  private final AtomicBoolean changed = new AtomicBoolean();
  private volatile boolean needed;

  AddressMarks(LongSupplier clock) {
    this.clock = clock;
  }

  /**
   * Begins to record addresses, until the kernel shows that it does so itself.
   *
   * @param inherited the last result of {@link #takeChanges} in an earlier process
   */
  public void start(Map<Location, Long> inherited) {
    createdAt.putAll(inherited);
    needed = true;
  }

  /** Returns all creation times, if one has changed since the last call. */
  public Optional<Map<Location, Long>> takeChanges() {
    return changed.getAndSet(false) ? Optional.of(Map.copyOf(createdAt)) : Optional.empty();
  }

  /** Records a request to add or to delete an address. */
  void onRequest(InterfaceAddress address, boolean adds) {
    if (needed) {
      var location = new Location(address.ifindex(), address.address(), address.prefixLength());
      if (adds && address.protocol() == InterfaceAddress.PROTOCOL_SLUICE) {
        requestedAt.put(location, clock.getAsLong());
      } else {
        requestedAt.remove(location);
      }
    }
  }

  /**
   * Returns the protocol of an address that the kernel has reported.
   *
   * @param reported its IFA_PROTO, or 0 if it has none
   * @param created its creation time, in the kernel's unit
   */
  int protocol(Location location, int reported, long created) {
    if (reported != 0) {
      needed = false;
    }
    if (!needed) {
      return reported;
    }
    Long known = createdAt.get(location);
    if (known == null || known != created) {
      Long requested = requestedAt.get(location);
      if (requested == null || clock.getAsLong() - requested > RESULT_NANOS) {
        return 0;
      }
      createdAt.put(location, created);
      changed.set(true);
    }
    return InterfaceAddress.PROTOCOL_SLUICE;
  }
}
