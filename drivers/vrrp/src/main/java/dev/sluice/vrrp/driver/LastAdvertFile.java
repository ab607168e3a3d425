package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.FileError;
import dev.sluice.linux.KernelClocks;
import dev.sluice.linux.state.DamagedStateFiles;
import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Records the last advert of each MASTER instance in a file that survives a kill of the daemon.
 * From the file, the next daemon learns the advert's priority, and how much longer the backups will
 * wait for the next advert. If enough time is left, it can resume as MASTER without a failover.
 *
 * <p>Each instance has a slot in the file, which it finds again by a key:
 *
 * <pre>
 * offset  contents
 * 0       header: "sluice adverts 2 BOOT-ID\n", padded with zeros to 64 bytes
 * 64      two 64-bit values for each slot:
 *           the backups' deadline in microseconds since boot &lt;&lt; 8 | priority; 0 if not MASTER
 *           the value of {@link InstanceWireState#resumeState}
 * 16448   200 bytes for each slot: the key, as text padded with zeros
 * </pre>
 *
 * <p>Each 64-bit value is written completely or not at all, so the file is valid whenever the
 * daemon is killed.
 *
 * <p>{@link VrrpDriver} opens the file. The VRRP thread only stores values in memory, and wakes a
 * writer thread that copies them to the file and retries until it succeeds. The file is not
 * memory-mapped, because a full disk or a truncation of the file would then disrupt the adverts.
 */
final class LastAdvertFile implements AutoCloseable {
  private static final int MAX_SLOTS = 1024;
  private static final int HEADER_BYTES = 64;
  private static final int VALUE_COUNT = 2 * MAX_SLOTS;
  private static final int KEYS_OFFSET = HEADER_BYTES + 8 * VALUE_COUNT;
  private static final int KEY_BYTES = 200;
  private static final int FILE_BYTES = KEYS_OFFSET + MAX_SLOTS * KEY_BYTES;

  /** The slot of an instance that no longer runs may be reused this long after its deadline. */
  private static final long SLOT_EXPIRY_MICROS = 3_600_000_000L;

  /** The interval between two attempts to write the file, for example to a full disk. */
  private static final long RETRY_INTERVAL_NANOS = 1_000_000_000L;

  private static final Path BOOT_ID_PATH = Path.of("/proc/sys/kernel/random/boot_id");
  private static final Path NETNS_PATH = Path.of("/proc/thread-self/ns/net");
  private static final VarHandle LONG_HANDLE = ValueLayout.JAVA_LONG.varHandle();

  private final Path file;
  private final byte[] header;
  private final String namespace;
  private final Arena arena = Arena.ofShared();

  /** The slots' values. The VRRP thread writes them, and the writer thread reads them. */
  private final MemorySegment values;

  private final String[] keys = new String[MAX_SLOTS];
  private final BitSet allocatedSlots = new BitSet(MAX_SLOTS);
  private final Thread writer;

  /** The file's contents as last read or written. After construction, only the writer uses it. */
  private final ByteBuffer image = ByteBuffer.allocate(FILE_BYTES).order(ByteOrder.nativeOrder());

  /** Null until the file has been opened for writing. */
  private @Nullable FileChannel channel;

  /** Whether the keys in memory differ from those in the file, which requires a full rewrite. */
  private final AtomicBoolean keysDirty = new AtomicBoolean(true);

  /** One more than the highest slot ever allocated. Only the values of lower slots can change. */
  private volatile int slotHighWaterMark;

  /** The message that explains why the file cannot be written, or null if it can. */
  private volatile @Nullable String writeError;

  /** Whether there are unwritten changes, for which the writer thread has been woken. */
  private volatile boolean dirty;

  private volatile boolean closed;

  /**
   * The last advert that was recorded for an instance, normally by the killed daemon.
   *
   * @param remainingNanos the time until the backups declare the master dead, or a negative value
   *     if they already have. Time that the host spent suspended counts as elapsed.
   * @param priority the advert's priority, from 1 to 255
   * @param resumeState the value of {@link InstanceWireState#resumeState}
   */
  record Entry(long remainingNanos, int priority, long resumeState) {}

  private LastAdvertFile(Path file, byte[] header) throws IOException {
    this.file = file;
    this.header = header;
    this.namespace = Files.readSymbolicLink(NETNS_PATH).toString();
    values = arena.allocate(8L * VALUE_COUNT, 8);
    Arrays.fill(keys, "");
    load();
    MemorySegment.copy(
        values, 0, MemorySegment.ofArray(image.array()), HEADER_BYTES, values.byteSize());
    // Write the file at its full size right away, because the disk may be full later.
    dirty = !save();
    writer = ThreadSupervisor.start("sluice-adverts", () -> closed, this::write);
  }

  /**
   * Opens the file and loads its records, or starts an empty file if none exists from this boot. A
   * file that cannot be written is reported through {@link #writeError}, not by an exception.
   *
   * @throws IOException if /proc cannot be read
   */
  static LastAdvertFile open(Path file) throws IOException {
    String headerText = "sluice adverts 2 " + Files.readString(BOOT_ID_PATH).strip() + "\n";
    return new LastAdvertFile(
        file, Arrays.copyOf(headerText.getBytes(StandardCharsets.US_ASCII), HEADER_BYTES));
  }

  /** Returns the path of another file in the same directory. */
  Path sibling(String name) {
    return file.resolveSibling(name);
  }

  /** Loads the records that an earlier daemon has written since the host booted. */
  private void load() {
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      return; // opening a named pipe would block
    }
    try (var input = FileChannel.open(file, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)) {
      while (image.hasRemaining() && input.read(image) >= 0) {
        // The first read normally fills the buffer.
      }
    } catch (IOException e) {
      return; // the file is missing, or save() will report the problem
    }
    boolean headerMatches = Arrays.equals(image.array(), 0, HEADER_BYTES, header, 0, HEADER_BYTES);
    String damage = findDamage(image, headerMatches);
    if (damage != null) {
      DamagedStateFiles.setAside(
          file,
          "this router starts as BACKUP, because the record of its last adverts is lost",
          damage);
    }
    if (damage != null || !headerMatches) {
      return;
    }
    MemorySegment.copy(
        MemorySegment.ofArray(image.array()), HEADER_BYTES, values, 0, 8L * VALUE_COUNT);
    for (int i = 0; i < MAX_SLOTS; i++) {
      keys[i] =
          new String(image.array(), KEYS_OFFSET + i * KEY_BYTES, KEY_BYTES, StandardCharsets.UTF_8)
              .trim();
    }
    keysDirty.set(false);
  }

  /**
   * Returns a description of the damage in a file, or null if the file is undamaged. The file has
   * no checksum, because a kill may interrupt a write between two values, so only plausibility is
   * checked.
   *
   * @param image the file's contents, up to the buffer's position
   * @param headerMatches whether the file has the header of this boot and this format version
   */
  static @Nullable String findDamage(ByteBuffer image, boolean headerMatches) {
    String headerText = StandardCharsets.US_ASCII.decode(image.slice(0, HEADER_BYTES)).toString();
    if (headerText.startsWith("sluice adverts ")
        && headerText.contains("\n")
        && !headerMatches
        && image.position() >= HEADER_BYTES) {
      return null; // a valid file from another boot or format version
    }
    if (image.hasRemaining()) {
      return "it is cut off";
    }
    if (!headerMatches) {
      // saveAll() zeroes the header while it rewrites the file.
      return headerText.trim().isEmpty() ? null : "its header is not valid";
    }
    long maxPlausibleMicros = KernelClocks.bootNanos() / 1000 + SLOT_EXPIRY_MICROS;
    for (int i = 0; i < MAX_SLOTS; i++) {
      if (image.getLong(HEADER_BYTES + 16 * i) >>> 8 > maxPlausibleMicros) {
        return "it has a time in the future";
      }
    }
    return null;
  }

  private static void write(FileChannel output, byte[] data, int from, int end) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(data, from, end - from);
    while (bytes.hasRemaining()) {
      output.write(bytes, bytes.position());
    }
  }

  /**
   * Returns the key of an instance's slot. The key consists of the network namespace and the
   * instance's identity as other routers see it, which includes neither its name nor its priority.
   */
  String key(VrrpInstance instance) {
    return namespace + " " + InstanceIdentity.wireIdentity(instance);
  }

  /**
   * Moves an instance's record to the slot for a new key, after a reload has changed the key.
   *
   * @return the instance's slot from now on, or -1 if no slot is available
   */
  int moveSlot(int slot, String key) {
    if (slot >= 0 && keys[slot].equals(key)) {
      return slot;
    }
    int newSlot = allocateSlot(key);
    if (slot >= 0 && newSlot >= 0) {
      LONG_HANDLE.setRelease(values, 16L * newSlot + 8, resumeState(slot));
      LONG_HANDLE.setVolatile(values, 16L * newSlot, packedAdvert(slot));
      wakeWriter();
    }
    releaseSlot(slot);
    return newSlot;
  }

  /**
   * Allocates a slot for a key. If an unallocated slot already has this key, it is reused with its
   * record.
   *
   * @return the slot, or -1 if all slots are in use or the key is too long
   */
  int allocateSlot(String key) {
    int matchingSlot = -1;
    int freeSlot = -1;
    long nowMicros = KernelClocks.bootNanos() / 1000;
    for (int i = allocatedSlots.nextClearBit(0);
        i < MAX_SLOTS;
        i = allocatedSlots.nextClearBit(i + 1)) {
      // A moved instance leaves its key in an empty slot, so a key may occur more than once. Prefer
      // the slot with the latest advert.
      if (keys[i].equals(key)) {
        matchingSlot =
            matchingSlot < 0 || packedAdvert(i) > packedAdvert(matchingSlot) ? i : matchingSlot;
      } else if (freeSlot < 0
          && (packedAdvert(i) == 0 || nowMicros - (packedAdvert(i) >>> 8) > SLOT_EXPIRY_MICROS)) {
        freeSlot = i;
      }
    }
    if (matchingSlot >= 0) {
      markAllocated(matchingSlot);
      return matchingSlot;
    }
    byte[] text = key.getBytes(StandardCharsets.UTF_8);
    if (freeSlot < 0 || text.length > KEY_BYTES) {
      return -1;
    }
    LONG_HANDLE.setVolatile(values, 16L * freeSlot, 0L);
    keys[freeSlot] = key;
    markAllocated(freeSlot);
    keysDirty.set(true);
    wakeWriter();
    return freeSlot;
  }

  private void markAllocated(int slot) {
    allocatedSlots.set(slot);
    if (slot >= slotHighWaterMark) {
      slotHighWaterMark = slot + 1;
    }
  }

  /** Returns the last advert recorded in a slot, or null if the instance was not MASTER. */
  @Nullable Entry lastAdvert(int slot) {
    long packed = slot < 0 ? 0 : packedAdvert(slot);
    return packed == 0
        ? null
        : new Entry(
            (packed >>> 8) * 1000 - KernelClocks.bootNanos(),
            (int) (packed & 0xff),
            resumeState(slot));
  }

  private long packedAdvert(int slot) {
    return (long) LONG_HANDLE.getAcquire(values, 16L * slot);
  }

  private long resumeState(int slot) {
    return (long) LONG_HANDLE.getAcquire(values, 16L * slot + 8);
  }

  /**
   * Records that an advert has just been sent. Does nothing if the slot is -1.
   *
   * @param masterDownNanos how long the backups will wait for the next advert. The resulting
   *     deadline is stored, because a restarted daemon may have a configuration with other timers.
   * @param resumeState the value of {@link InstanceWireState#resumeState}
   */
  void recordAdvert(int slot, int priority, long masterDownNanos, long resumeState) {
    if (slot >= 0) {
      long deadlineMicros = (KernelClocks.bootNanos() + masterDownNanos) / 1000;
      LONG_HANDLE.setRelease(values, 16L * slot + 8, resumeState);
      LONG_HANDLE.setVolatile(values, 16L * slot, (deadlineMicros << 8) | priority);
      wakeWriter();
    }
  }

  /** Records that the slot's instance is no longer MASTER. */
  void clearAdvert(int slot) {
    if (slot >= 0) {
      LONG_HANDLE.setVolatile(values, 16L * slot, 0L);
      wakeWriter();
    }
  }

  private void wakeWriter() {
    if (!dirty) {
      dirty = true;
      LockSupport.unpark(writer);
    }
  }

  /** Clears and frees the slot of an instance that has been removed. */
  void releaseSlot(int slot) {
    if (slot >= 0) {
      clearAdvert(slot);
      allocatedSlots.clear(slot);
    }
  }

  /** Runs the writer thread, which saves the file after each change until {@link #close}. */
  private void write() {
    while (!closed) {
      if (!dirty) {
        LockSupport.park();
        continue;
      }
      dirty = false;
      if (!save()) {
        dirty = true;
        sleepUnlessClosed(RETRY_INTERVAL_NANOS);
      }
    }
  }

  /** Sleeps for the given time. New changes do not end the sleep early, but {@link #close} does. */
  private void sleepUnlessClosed(long nanos) {
    long end = System.nanoTime() + nanos;
    for (long remainingNanos = nanos;
        remainingNanos > 0 && !closed;
        remainingNanos = end - System.nanoTime()) {
      LockSupport.parkNanos(remainingNanos);
    }
  }

  /** Writes the state in memory to the file, and returns whether that succeeded. */
  private boolean save() {
    try {
      FileChannel output = channel;
      if (output == null) {
        FileError.requireRegularFile(file);
        output =
            FileChannel.open(
                file,
                StandardOpenOption.WRITE,
                StandardOpenOption.CREATE,
                LinkOption.NOFOLLOW_LINKS);
        channel = output;
      }
      // Copy the values before testing keysDirty. A slot gets its key before its first value, so
      // this order never saves a value without its key.
      int count = 2 * slotHighWaterMark;
      for (int i = 0; i < count; i++) {
        image.putLong(HEADER_BYTES + 8 * i, (long) LONG_HANDLE.getVolatile(values, 8L * i));
      }
      if (keysDirty.getAndSet(false) || output.size() != FILE_BYTES) {
        saveAll(output);
      } else {
        write(output, image.array(), HEADER_BYTES, HEADER_BYTES + 8 * count);
      }
      setWriteError(null);
      return true;
    } catch (IOException e) {
      keysDirty.set(true);
      setWriteError(FileError.reason(e));
      return false;
    }
  }

  /**
   * Rewrites the whole file. The header is zeroed first and written last, and a file without a
   * header is ignored. A kill in between therefore cannot pair a value with another instance's key.
   */
  private void saveAll(FileChannel output) throws IOException {
    byte[] contents = image.array();
    Arrays.fill(contents, 0, HEADER_BYTES, (byte) 0);
    Arrays.fill(contents, KEYS_OFFSET, FILE_BYTES, (byte) 0);
    for (int i = 0; i < MAX_SLOTS; i++) {
      byte[] key = keys[i].getBytes(StandardCharsets.UTF_8);
      System.arraycopy(key, 0, contents, KEYS_OFFSET + i * KEY_BYTES, key.length);
    }
    output.truncate(FILE_BYTES);
    write(output, contents, 0, FILE_BYTES);
    write(output, header, 0, HEADER_BYTES);
  }

  /** Stores the reason why a write failed, or null after a success, and logs any change. */
  private void setWriteError(@Nullable String reason) {
    String previous = writeError;
    String current =
        reason == null
            ? null
            : "after a kill this router will start as BACKUP: "
                + file
                + " cannot be written: "
                + reason;
    writeError = current;
    if (!Objects.equals(previous, current)) {
      System.getLogger(LastAdvertFile.class.getName())
          .log(
              current == null ? System.Logger.Level.INFO : System.Logger.Level.WARNING,
              current == null ? file + " can be written again" : current);
    }
  }

  Path path() {
    return file;
  }

  /**
   * Returns a message that explains why the file cannot be written, or null if it can. Safe to call
   * from any thread.
   */
  @Nullable String writeError() {
    return writeError;
  }

  /**
   * Stops the writer and deletes the file, because there is nothing to resume after a clean stop.
   */
  @Override
  public void close() {
    closed = true;
    try {
      LockSupport.unpark(writer);
      writer.join();
      if (channel != null) {
        Files.deleteIfExists(file);
        channel.close();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      System.getLogger(LastAdvertFile.class.getName())
          .log(System.Logger.Level.DEBUG, "{0} stays: {1}", file, Objects.toString(e));
    }
    arena.close();
  }
}
