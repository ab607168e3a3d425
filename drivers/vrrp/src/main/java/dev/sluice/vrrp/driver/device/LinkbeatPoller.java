package dev.sluice.vrrp.driver.device;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.CarrierProbe;
import dev.sluice.linux.netlink.CarrierProbe.PollMethod;
import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code linkbeat_use_polling}: polls network device drivers for their carrier once a
 * second.
 *
 * <p>A device driver may be slow to respond, so polling runs on a thread of its own, which starts
 * with the first configured device. Changes are passed to {@link LinkStateTracker} on the VRRP
 * thread.
 */
final class LinkbeatPoller implements AutoCloseable {
  private static final long POLL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final EventLoop loop;
  private final Supplier<CarrierProbe> openProbe;
  private final VrrpListener listener;
  private final BiConsumer<String, Boolean> onCarrier;
  private volatile Map<String, List<PollMethod>> methodsByDevice = Map.of();
  private @Nullable Thread thread;
  private volatile boolean closed;

  /**
   * Creates an idle poller. {@code onCarrier} receives each device's first result and every later
   * change, on the event loop's thread.
   */
  LinkbeatPoller(
      EventLoop loop,
      Supplier<CarrierProbe> openProbe,
      VrrpListener listener,
      BiConsumer<String, Boolean> onCarrier) {
    this.loop = loop;
    this.openProbe = openProbe;
    this.listener = listener;
    this.onCarrier = onCarrier;
  }

  /**
   * Replaces the set of polled devices. Each device is polled with the first of its methods that
   * works.
   */
  void configure(Map<String, List<PollMethod>> devices) {
    methodsByDevice = Map.copyOf(new LinkedHashMap<>(devices));
    if (thread == null && !devices.isEmpty()) {
      thread = ThreadSupervisor.start("sluice-linkbeat", () -> closed, this::run);
    }
  }

  private void run() {
    Map<String, Boolean> lastCarriers = new HashMap<>();
    try (CarrierProbe probe = openProbe.get()) {
      while (!closed) {
        Map<String, List<PollMethod>> devices = methodsByDevice;
        lastCarriers.keySet().retainAll(devices.keySet());
        devices.forEach((device, methods) -> pollDevice(probe, device, methods, lastCarriers));
        LockSupport.parkNanos(POLL_INTERVAL_NANOS);
      }
    } catch (SyscallException e) {
      String text = "the link state is not polled (linkbeat): " + e.getMessage();
      loop.execute(() -> listener.on(new VrrpEvent.Warning("", text)));
    }
  }

  private void pollDevice(
      CarrierProbe probe,
      String device,
      List<PollMethod> methods,
      Map<String, Boolean> lastCarriers) {
    for (PollMethod method : methods) {
      Optional<Boolean> carrier = probe.carrier(device, method);
      if (carrier.isPresent()) {
        if (!carrier.get().equals(lastCarriers.put(device, carrier.get()))) {
          loop.execute(() -> onCarrier.accept(device, carrier.get()));
        }
        return;
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
  }
}
