package dev.sluice.vrrp.driver.device;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.loop.EventLoop;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tests whether a device forwards IPv6, which determines the router flag in unsolicited neighbor
 * advertisements. As in keepalived, the device's sysctl is read at most once in five seconds.
 *
 * <p>{@code GarpSender} uses this cache on the VRRP thread.
 */
public final class Ipv6ForwardingCache implements Predicate<String> {
  private static final long CACHE_TTL_NANOS = 5_000_000_000L;

  private final EventLoop loop;
  private final Map<String, CacheEntry> cache = new HashMap<>();

  private record CacheEntry(boolean forwards, long readAtNanos) {}

  public Ipv6ForwardingCache(EventLoop loop) {
    this.loop = loop;
  }

  @Override
  public boolean test(String device) {
    long now = loop.nowNanos();
    CacheEntry entry = cache.get(device);
    if (entry == null || now - entry.readAtNanos() > CACHE_TTL_NANOS) {
      entry = new CacheEntry(readSysctl(device), now);
      cache.put(device, entry);
    }
    return entry.forwards();
  }

  private static boolean readSysctl(String device) {
    try {
      return Sysctl.read(Sysctl.of("ipv6", device, "forwarding"))
          .filter(value -> !value.equals("0"))
          .isPresent();
    } catch (SyscallException e) {
      return false; // IPv6 is not available
    }
  }
}
