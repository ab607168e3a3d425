package dev.sluice.vrrp.driver;

import dev.sluice.vrrp.codec.AdvertDecoder;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads from the advert inside a copy what both paths of the copies need. */
final class CopiedAdvert {
  private CopiedAdvert() {}

  static long intervalNanos(AdvertDecoder advert) {
    return Math.max(1, advert.intervalCentis()) * VrrpTimers.CENTISECOND;
  }

  /** Returns the instance whose socket would have received the advert, or null. */
  static @Nullable RunningInstance findRecipient(
      List<RunningInstance> instances, AdvertDecoder advert) {
    InetAddress destination = advert.destination();
    for (RunningInstance instance : instances) {
      AdvertSocket socket = instance.socket;
      if (instance.config().virtualRouterId() == advert.virtualRouterId()
          && socket != null
          && destination.equals(
              Objects.requireNonNullElse(socket.key.group(), socket.key.unicastSource()))) {
        return instance;
      }
    }
    return null;
  }
}
