package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Clock;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.LostState;
import dev.sluice.linux.thread.Supervisor;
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
 * Until when the other routers wait for each instance that is MASTER, and with which priority it
 * spoke last, in a file that outlives a killed daemon: the next one may go on where it left off.
 *
 * <pre>
 * 0       "sluice adverts 2 BOOT-ID\n", filled up with 0 to 64 bytes
 * 64      16 bytes a place: microseconds since boot &lt;&lt; 8 | priority; 0: silent
 *         and what {@link InstancePackets#memory} says
 * 16448   200 bytes a place: who it is on the wire, as text filled up with 0
 * </pre>
 *
 * <p>A word is written whole or not at all, so that a kill at any moment leaves a true record. The
 * VRRP thread only stores into memory, and wakes another one that writes the file: a full disk, or
 * somebody who empties the file, must not reach the adverts, as they would through a mapped page. A
 * write that fails is tried again until it succeeds.
 */
final class LastAdverts implements AutoCloseable {
  private static final int PLACES = 1024;
  private static final int HEAD = 64;
  private static final int WORDS = 2 * PLACES;
  private static final int KEYS = HEAD + 8 * WORDS;
  private static final int KEY_BYTES = 200;
  private static final int SIZE = KEYS + PLACES * KEY_BYTES;

  /** A place of an instance that nobody runs any more may be taken after so long. */
  private static final long FORGOTTEN_MICROS = 3_600_000_000L;

  /** Between two tries on a disk that is full. */
  private static final long RETRY_NANOS = 1_000_000_000L;

  private static final Path BOOT = Path.of("/proc/sys/kernel/random/boot_id");
  private static final Path NAMESPACE = Path.of("/proc/thread-self/ns/net");
  private static final VarHandle WORD = ValueLayout.JAVA_LONG.varHandle();

  private final Path file;
  private final byte[] head;
  private final String namespace;
  private final Arena arena = Arena.ofShared();
  private final MemorySegment words;
  private final String[] keys = new String[PLACES];
  private final BitSet taken = new BitSet(PLACES);
  private final Thread writer;
  private final ByteBuffer image = ByteBuffer.allocate(SIZE).order(ByteOrder.nativeOrder());

  /** Null: not opened yet. */
  private @Nullable FileChannel channel;

  /** Whether the file has other keys than we. */
  private final AtomicBoolean renamed = new AtomicBoolean(true);

  /** Only the words of the places below this one change: the last that was ever taken, plus one. */
  private volatile int used;

  /** Why the file cannot be written; null: it can. */
  private volatile @Nullable String fault;

  /** Whether the writer knows that there are changes to write. */
  private volatile boolean changed;

  private volatile boolean closed;

  /**
   * A predecessor's last advert.
   *
   * @param leftNanos until the other routers give it up; negative: since they have; the machine's
   *     sleep included
   * @param priority 1 to 255
   * @param wire {@link InstancePackets#memory}
   */
  record Last(long leftNanos, int priority, long wire) {}

  private LastAdverts(Path file, byte[] head) throws IOException {
    this.file = file;
    this.head = head;
    this.namespace = Files.readSymbolicLink(NAMESPACE).toString();
    words = arena.allocate(8L * WORDS, 8);
    Arrays.fill(keys, "");
    read();
    MemorySegment.copy(words, 0, MemorySegment.ofArray(image.array()), HEAD, words.byteSize());
    // It takes its room now: a disk may be full later.
    changed = !save();
    writer = Supervisor.start("sluice-adverts", () -> closed, this::write);
  }

  /**
   * Goes on with the file, or begins a new one where there is none of this boot. A file that cannot
   * be written is a {@link #fault}.
   *
   * @throws IOException without /proc
   */
  static LastAdverts open(Path file) throws IOException {
    String title = "sluice adverts 2 " + Files.readString(BOOT).strip() + "\n";
    return new LastAdverts(file, Arrays.copyOf(title.getBytes(StandardCharsets.US_ASCII), HEAD));
  }

  /** Another file in the same directory. */
  Path sibling(String name) {
    return file.resolveSibling(name);
  }

  /** Takes what a predecessor of this boot left. */
  private void read() {
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      return; // a pipe would be waited for
    }
    try (var from = FileChannel.open(file, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)) {
      while (image.hasRemaining() && from.read(image) >= 0) {
        // One turn is the rule.
      }
    } catch (IOException e) {
      return; // there is none, or we shall see why it cannot be written either
    }
    boolean ours = Arrays.equals(image.array(), 0, HEAD, head, 0, HEAD);
    String damage = damage(image, ours);
    if (damage != null) {
      LostState.setAside(
          file,
          "this router starts as BACKUP, because the record of its last adverts is lost",
          damage);
    }
    if (damage != null || !ours) {
      return;
    }
    MemorySegment.copy(MemorySegment.ofArray(image.array()), HEAD, words, 0, 8L * WORDS);
    for (int i = 0; i < PLACES; i++) {
      keys[i] =
          new String(image.array(), KEYS + i * KEY_BYTES, KEY_BYTES, StandardCharsets.UTF_8).trim();
    }
    renamed.set(false);
  }

  /**
   * What is wrong with the file that was read; null: nothing. It has no checksum, because a kill
   * may interrupt a write between two words.
   *
   * @param image its bytes, up to the position
   * @param ours whether its head is that of this boot
   */
  static @Nullable String damage(ByteBuffer image, boolean ours) {
    String title = StandardCharsets.US_ASCII.decode(image.slice(0, HEAD)).toString();
    if (title.startsWith("sluice adverts ")
        && title.contains("\n")
        && !ours
        && image.position() >= HEAD) {
      return null; // of another boot or version
    }
    if (image.hasRemaining()) {
      return "it is cut off";
    }
    if (!ours) {
      return title.trim().isEmpty() ? null : "its header is not valid"; // see saveAll
    }
    long latest = Clock.bootNanos() / 1000 + FORGOTTEN_MICROS;
    for (int i = 0; i < PLACES; i++) {
      if (image.getLong(HEAD + 16 * i) >>> 8 > latest) {
        return "it has a time in the future";
      }
    }
    return null;
  }

  private static void write(FileChannel to, byte[] what, int from, int end) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(what, from, end - from);
    while (bytes.hasRemaining()) {
      to.write(bytes, bytes.position());
    }
  }

  /** The identity of an instance for the other routers: no name and no priority. */
  String key(VrrpInstance of) {
    return namespace + " " + InstanceIdentity.onWire(of);
  }

  /**
   * The new place of an instance whose identity has changed; its last advert moves there. -1: there
   * is none left.
   */
  int move(int place, String key) {
    if (place >= 0 && keys[place].equals(key)) {
      return place;
    }
    int next = place(key);
    if (place >= 0 && next >= 0) {
      WORD.setRelease(words, 16L * next + 8, wire(place));
      WORD.setVolatile(words, 16L * next, word(place));
      tell();
    }
    leave(place);
    return next;
  }

  /** The place of an instance, from now on its own; -1: there is none left. */
  int place(String key) {
    int same = -1;
    int free = -1;
    long now = Clock.bootNanos() / 1000;
    for (int i = taken.nextClearBit(0); i < PLACES; i = taken.nextClearBit(i + 1)) {
      // An instance that has moved leaves its key behind, with nothing to say.
      if (keys[i].equals(key)) {
        same = same < 0 || word(i) > word(same) ? i : same;
      } else if (free < 0 && (word(i) == 0 || now - (word(i) >>> 8) > FORGOTTEN_MICROS)) {
        free = i;
      }
    }
    if (same >= 0) {
      take(same);
      return same;
    }
    byte[] text = key.getBytes(StandardCharsets.UTF_8);
    if (free < 0 || text.length > KEY_BYTES) {
      return -1;
    }
    WORD.setVolatile(words, 16L * free, 0L);
    keys[free] = key;
    take(free);
    renamed.set(true);
    tell();
    return free;
  }

  private void take(int place) {
    taken.set(place);
    if (place >= used) {
      used = place + 1;
    }
  }

  /** The last advert of the instance of this place; null: it was not MASTER. */
  @Nullable Last last(int place) {
    long word = place < 0 ? 0 : word(place);
    return word == 0
        ? null
        : new Last((word >>> 8) * 1000 - Clock.bootNanos(), (int) (word & 0xff), wire(place));
  }

  private long word(int place) {
    return (long) WORD.getAcquire(words, 16L * place);
  }

  private long wire(int place) {
    return (long) WORD.getAcquire(words, 16L * place + 8);
  }

  /**
   * An advert went out just now.
   *
   * @param downNanos how long the other routers wait for the next one, by what they know now: the
   *     configuration of a successor may say otherwise
   * @param wire {@link InstancePackets#memory}
   */
  void spoke(int place, int priority, long downNanos, long wire) {
    if (place >= 0) {
      long until = (Clock.bootNanos() + downNanos) / 1000;
      WORD.setRelease(words, 16L * place + 8, wire);
      WORD.setVolatile(words, 16L * place, (until << 8) | priority);
      tell();
    }
  }

  /** The instance is no longer MASTER. */
  void silent(int place) {
    if (place >= 0) {
      WORD.setVolatile(words, 16L * place, 0L);
      tell();
    }
  }

  private void tell() {
    if (!changed) {
      changed = true;
      LockSupport.unpark(writer);
    }
  }

  /** The instance is no more. */
  void leave(int place) {
    if (place >= 0) {
      silent(place);
      taken.clear(place);
    }
  }

  private void write() {
    while (!closed) {
      if (!changed) {
        LockSupport.park();
        continue;
      }
      changed = false;
      if (!save()) {
        changed = true;
        pause(RETRY_NANOS);
      }
    }
  }

  /** News does not end it, the end does. */
  private void pause(long nanos) {
    long end = System.nanoTime() + nanos;
    for (long left = nanos; left > 0 && !closed; left = end - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  /** Makes the file say what we know; answers whether it does. */
  private boolean save() {
    try {
      FileChannel to = channel;
      if (to == null) {
        FileError.demandRegular(file);
        to =
            FileChannel.open(
                file,
                StandardOpenOption.WRITE,
                StandardOpenOption.CREATE,
                LinkOption.NOFOLLOW_LINKS);
        channel = to;
      }
      // Words before keys: a key is there before its first word.
      int count = 2 * used;
      for (int i = 0; i < count; i++) {
        image.putLong(HEAD + 8 * i, (long) WORD.getVolatile(words, 8L * i));
      }
      if (renamed.getAndSet(false) || to.size() != SIZE) {
        saveAll(to);
      } else {
        write(to, image.array(), HEAD, HEAD + 8 * count);
      }
      say(null);
      return true;
    } catch (IOException e) {
      renamed.set(true);
      say(FileError.reason(e));
      return false;
    }
  }

  /** Without a head the file says nothing: a kill must not leave a word with another's key. */
  private void saveAll(FileChannel to) throws IOException {
    byte[] all = image.array();
    Arrays.fill(all, 0, HEAD, (byte) 0);
    Arrays.fill(all, KEYS, SIZE, (byte) 0);
    for (int i = 0; i < PLACES; i++) {
      byte[] key = keys[i].getBytes(StandardCharsets.UTF_8);
      System.arraycopy(key, 0, all, KEYS + i * KEY_BYTES, key.length);
    }
    to.truncate(SIZE);
    write(to, all, 0, SIZE);
    write(to, head, 0, HEAD);
  }

  private void say(@Nullable String reason) {
    String before = fault;
    String now =
        reason == null
            ? null
            : "after a kill this router will start as BACKUP: "
                + file
                + " cannot be written: "
                + reason;
    fault = now;
    if (!Objects.equals(before, now)) {
      System.getLogger(LastAdverts.class.getName())
          .log(
              now == null ? System.Logger.Level.INFO : System.Logger.Level.WARNING,
              now == null ? file + " can be written again" : now);
    }
  }

  /** The file itself. */
  Path path() {
    return file;
  }

  /** Why a successor would know nothing, in a sentence; null: it would. From any thread. */
  @Nullable String fault() {
    return fault;
  }

  /** An orderly end leaves nothing to go on with. */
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
      System.getLogger(LastAdverts.class.getName())
          .log(System.Logger.Level.DEBUG, "{0} stays: {1}", file, Objects.toString(e));
    }
    arena.close();
  }
}
