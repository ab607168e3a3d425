package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.lvs.connection.Recording;
import dev.sluice.lvs.connection.Recording.CookieKey;
import dev.sluice.lvs.connection.Recording.Recipient;
import dev.sluice.lvs.connection.Secret;
import dev.sluice.plane.xdp.attach.PlaneDevices;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes a {@link Recording} into the plane, and keeps it current. Owned by the plane's thread. */
public final class Recorder implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** An adopted plane goes on as before, until its daemon turns out to run no connection sync. */
  private static final int TICKS_AS_ADOPTED = 5;

  private static final int PROBE_BYTES = 64;
  private static final int ETHER_TYPE = 12;

  private final PlaneMaps maps;
  private final MemorySegment recording;
  private final @Nullable PlaneDevices devices;
  private @Nullable RouteNetlink netlink;
  private @Nullable Recording wanted;
  private int ticks;
  private boolean attached;

  /** The slots of the cookie keys, now and at the last two ticks. */
  private int cookieSlots;

  private int lastCookieSlots;
  private int olderCookieSlots;

  /**
   * @param devices null: a test's plane, which makes records but sends them nowhere
   */
  public Recorder(PlaneMaps maps, @Nullable PlaneDevices devices) {
    this.maps = maps;
    this.devices = devices;
    recording = maps.recording;
  }

  /** Applies it from the next packet on. */
  public void set(Recording next) {
    boolean gained = wanted == null || next.recipients().size() > wanted.recipients().size();
    wanted = next;
    if (write() && gained) {
      probe();
    }
  }

  /** Takes over from the plane that this one replaces. */
  public void setLike(Recorder before) {
    if (before.wanted != null) {
      wanted = before.wanted;
      boolean _ = write();
    }
  }

  /** The plane's programs may have come to its devices. */
  public void onAttached() {
    if (wanted != null && !attached) {
      boolean _ = write();
    }
    attached = true;
  }

  /** Once a second: follows routes and the wall clock, and shows the peers that records arrive. */
  public void tick() {
    if (wanted == null && ++ticks == TICKS_AS_ADOPTED) {
      set(Recording.OFF);
    } else if (wanted != null && wanted.synced() && write()) {
      probe();
    }
    olderCookieSlots = lastCookieSlots;
    lastCookieSlots = cookieSlots;
  }

  /** Returns whether records are sent. */
  private boolean write() {
    Recording now = wanted == null ? Recording.OFF : wanted;
    writeCookieKeys(now.cookieKeys());
    boolean sends = now.synced() && (devices == null || devices.attachRecordExit());
    int count = 0;
    for (Recipient to : sends ? now.recipients() : List.<Recipient>of()) {
      int device = count < Layout.MAX_RECIPIENTS ? deviceTo(to) : 0;
      if (device != 0) {
        writeRecipient(count++, to, device);
      }
    }
    SharedMemory.putInt(recording, Layout.SyncState.RECIPIENTS, count);
    SharedMemory.changeBits(
        maps.config,
        Layout.Config.KNOBS,
        Layout.KNOB_SYNC_ENABLED | Layout.KNOB_SYNC_RECORDS,
        (now.synced() ? Layout.KNOB_SYNC_ENABLED : 0) | (count > 0 ? Layout.KNOB_SYNC_RECORDS : 0));
    if (devices != null && !now.synced()) {
      devices.detachRecordExit();
    }
    return count > 0;
  }

  /** The interface of the route there; 0: there is none. */
  private int deviceTo(Recipient to) {
    try {
      RouteNetlink asked = netlink == null ? RouteNetlink.open() : netlink;
      netlink = asked;
      return asked.routeTo(to.address()).map(Route::outInterface).orElse(0);
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "no route for sync datagrams: {0}", e.getMessage());
      return 0;
    }
  }

  /** A program that reads it meanwhile may send one record that its recipient discards. */
  private void writeRecipient(int slot, Recipient to, int device) {
    MemorySegment next = MemorySegment.ofArray(new long[Layout.SyncRecipient.SIZE / Long.BYTES]);
    writeKey(next, Layout.SyncRecipient.KEY, to.key());
    next.set(JAVA_LONG, Layout.SyncRecipient.CHANNEL, to.channel());
    next.set(JAVA_LONG, Layout.SyncRecipient.CLOCK, to.clockNanos());
    AddressBytes.write(next, Layout.SyncRecipient.ADDRESS, to.address());
    AddressBytes.write(next, Layout.SyncRecipient.SOURCE, to.source());
    next.set(JAVA_INT, Layout.SyncRecipient.IFINDEX, device);
    next.set(JAVA_SHORT, Layout.SyncRecipient.PORT, (short) ServiceIndex.port(to.port()));
    next.set(JAVA_SHORT, Layout.SyncRecipient.FAMILY, (short) AddressBytes.family(to.address()));
    long at = Layout.SyncState.RECIPIENT + (long) slot * Layout.SyncRecipient.SIZE;
    recording.asSlice(at, Layout.SyncRecipient.SIZE).copyFrom(next);
  }

  /**
   * Keys that follow each other have different slots, and one that is dropped stays for a second.
   */
  private void writeCookieKeys(List<CookieKey> keys) {
    int valid = 0;
    for (CookieKey key : keys) {
      int slot = key.number() & 1;
      if ((valid & 1 << slot) == 0) {
        writeKey(
            recording,
            Layout.SyncState.COOKIE_KEY + (long) slot * Layout.SiphashKey.SIZE,
            key.key());
        valid |= 1 << slot;
      }
    }
    cookieSlots = valid;
    valid |= keys.isEmpty() ? 0 : lastCookieSlots | olderCookieSlots;
    int signer = keys.isEmpty() ? 0 : keys.getFirst().number() & 1;
    long wallClock = System.currentTimeMillis() * 1_000_000 - System.nanoTime();
    SharedMemory.putLong(recording, Layout.SyncState.COOKIE_CLOCK, wallClock);
    SharedMemory.putInt(recording, Layout.SyncState.COOKIE_KEYS, valid | signer << Short.SIZE);
  }

  private static void writeKey(MemorySegment to, long at, Secret key) {
    to.set(JAVA_LONG, at, key.first());
    to.set(JAVA_LONG, at + Long.BYTES, key.second());
  }

  private void probe() {
    if (devices == null) {
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment frame = arena.allocate(PROBE_BYTES, Long.BYTES);
      frame.set(JAVA_BYTE, ETHER_TYPE, (byte) 0x08);
      var _ =
          maps.program("sluice_probe").testRun(frame, MemorySegment.NULL, MemorySegment.NULL, 1);
    } catch (BpfException | SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "no probe was sent", e);
    }
  }

  @Override
  public void close() {
    if (netlink != null) {
      netlink.close();
    }
  }
}
