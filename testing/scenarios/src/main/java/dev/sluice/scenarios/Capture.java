package dev.sluice.scenarios;

import dev.sluice.lab.Lab;
import dev.sluice.lab.LabException;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.process.ThreadScheduling;
import dev.sluice.linux.socket.PacketSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;

/**
 * Captures the VRRP adverts, gratuitous ARPs and unsolicited neighbor advertisements that pass the
 * switch of a lab network, for tests and benchmarks. Frames of an isolated host do not pass the
 * switch.
 *
 * <p>A thread of its own reads a packet socket, and takes each timestamp when it reads the frame.
 * Any thread may query the capture.
 */
public final class Capture {
  private static final int BUFFER = 2048;

  /** Guarded by itself. */
  private final List<CapturedFrame> seen = new ArrayList<>();

  private volatile boolean listening;

  private Capture() {}

  /** Listens until the lab is closed. */
  public static Capture on(Lab lab, VirtualSwitch segment) {
    int ifindex = segment.enablePromiscuousMode();
    Capture wire = new Capture();
    FutureTask<EventLoop> opened =
        new FutureTask<>(() -> {
          NetworkNamespace.enter(segment.namespaceFile());
          return EventLoop.open("wire");
        });
    Thread thread =
        Thread.ofPlatform()
            .name("wire")
            .daemon()
            .start(() -> {
              opened.run();
              wire.listen(loop(opened), ifindex);
            });
    EventLoop loop = loop(opened);
    lab.onClose(
        "the capture",
        () -> {
          loop.stop();
          try {
            thread.join(5_000);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
    lab.await("the capture to listen", () -> wire.listening);
    return wire;
  }

  private static EventLoop loop(FutureTask<EventLoop> opened) {
    try {
      return opened.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LabException("interrupted while opening the capture");
    } catch (ExecutionException e) {
      throw new IllegalStateException("cannot capture", e.getCause());
    }
  }

  private void listen(EventLoop loop, int ifindex) {
    // The time stamps are taken here: a busy machine must not make others look late.
    boolean _ = ThreadScheduling.roundRobin(1);
    try (loop;
        Arena arena = Arena.ofConfined();
        PacketSocket socket = PacketSocket.listen(ifindex, PacketSocket.ALL)) {
      MemorySegment frame = arena.allocate(BUFFER);
      EventLoop.Watch _ =
          loop.watch(
              socket.fd(),
              EventLoop.READ,
              _ -> {
                for (int n = socket.receive(frame); n > 0; n = socket.receive(frame)) {
                  byte[] bytes =
                      frame.asSlice(0, Math.min(n, BUFFER)).toArray(ValueLayout.JAVA_BYTE);
                  CapturedFrame.of(System.nanoTime(), bytes).ifPresent(this::add);
                }
              });
      listening = true;
      loop.run();
    }
  }

  private void add(CapturedFrame one) {
    synchronized (seen) {
      seen.add(one);
    }
  }

  private List<CapturedFrame> all() {
    synchronized (seen) {
      return List.copyOf(seen);
    }
  }

  /** All adverts since that time, by {@link System#nanoTime}. */
  public List<CapturedFrame.Advert> adverts(long sinceNanos) {
    return all().stream()
        .filter(each -> each.nanos() - sinceNanos >= 0)
        .filter(CapturedFrame.Advert.class::isInstance)
        .map(CapturedFrame.Advert.class::cast)
        .toList();
  }

  /** The adverts of one sender since that time. */
  public List<CapturedFrame.Advert> adverts(long sinceNanos, String source) {
    return adverts(sinceNanos).stream().filter(each -> each.source().equals(source)).toList();
  }

  /** The first advert of a sender since that time. */
  public Optional<CapturedFrame.Advert> firstAdvert(long sinceNanos, String source) {
    return adverts(sinceNanos, source).stream().findFirst();
  }

  /**
   * Returns the gratuitous ARPs and unsolicited neighbor advertisements for an address since that
   * time.
   */
  public List<CapturedFrame.GratuitousArp> gratuitousArps(long sinceNanos, String address) {
    return all().stream()
        .filter(each -> each.nanos() - sinceNanos >= 0)
        .filter(CapturedFrame.GratuitousArp.class::isInstance)
        .map(CapturedFrame.GratuitousArp.class::cast)
        .filter(each -> each.address().equals(address))
        .toList();
  }

  /** The last frames, for a message. */
  public String tail() {
    List<CapturedFrame> all = all();
    return all.stream()
        .skip(Math.max(0, all.size() - 12))
        .map(CapturedFrame::toString)
        .collect(Collectors.joining("\n"));
  }
}
