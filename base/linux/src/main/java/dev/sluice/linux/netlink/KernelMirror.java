package dev.sluice.linux.netlink;

import dev.sluice.linux.SyscallException;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a copy of something that the kernel holds right, by its news and, where those are lost, by
 * reading it. Subscribe first, then {@link #drain} whenever news wait, and {@link #compare} now and
 * then.
 *
 * <pre>
 * FOLLOWING  ─ compare ────────────────► READING
 * any        ─ news were lost ─────────► BEHIND     a reading under way is worth nothing
 * BEHIND     ─ nothing waits any more ─► READING    what waited was older than the reading: dropped
 * READING    ─ read ───────────────────► READ
 * READING    ─ failed ─────────────────► FOLLOWING  {@link #compare} tries again
 * READ       ─ nothing waits any more ─► FOLLOWING  the copy gets what no notification said
 * </pre>
 *
 * <p>Two things make that order necessary. A netlink queue that has overflowed takes nothing new
 * before it is empty, and says so only once (netlink_overrun in af_netlink.c): what happens after
 * an earlier reading would be lost without a word. And news that come while we read may be older or
 * newer than what is read: of anything that they speak of, the last of them is right, and the
 * reading counts for all the rest.
 *
 * <p>One thread's; {@link Copy#reading} alone may be run elsewhere.
 *
 * @param <E> news
 * @param <S> a reading
 */
public final class KernelMirror<E, S> {
  private static final System.Logger LOG = System.getLogger(KernelMirror.class.getName());

  /** A subscription. */
  @FunctionalInterface
  public interface News<E> {
    /**
     * Hands on what waits in its order, or a part of it; returns whether nothing waits any more.
     */
    boolean drain(Consumer<E> to);
  }

  /** The copy. */
  public interface Copy<E, S> {
    /** Whether this says that others were lost; {@link #on} does not get it. */
    boolean loss(E news);

    /** The subject of the news, compared by its {@code equals}. */
    Object subject(E news);

    /** Takes in news. */
    void on(E news);

    /**
     * The task that reads once, maybe in another thread; here it gets what it needs to know of the
     * copy.
     */
    Supplier<S> reading();

    /**
     * Takes in what no notification said.
     *
     * @param newer the subjects of which the copy knows more than the reading
     * @param lost whether it is known that news were lost, or a reading failed
     */
    void compare(S reading, Predicate<Object> newer, boolean lost);
  }

  private enum Stage {
    FOLLOWING,
    BEHIND,
    READING,
    READ
  }

  private final News<E> news;
  private final Copy<E, S> copy;
  private final Executor there;
  private final Executor here;
  private final Consumer<E> on = this::on;
  private final Set<Object> newer = new HashSet<>();
  private final Predicate<Object> isNewer = newer::contains;

  private Stage stage = Stage.FOLLOWING;
  private boolean lost;
  private int readings;
  private @Nullable S reading;

  /** Reads in the caller's thread. */
  public KernelMirror(News<E> news, Copy<E, S> copy) {
    this(news, copy, Runnable::run, Runnable::run);
  }

  /**
   * Reads elsewhere.
   *
   * @param there runs what reads
   * @param here runs in the thread that owns this, and has it {@link #drain} afterwards
   */
  public KernelMirror(News<E> news, Copy<E, S> copy, Executor there, Executor here) {
    this.news = news;
    this.copy = copy;
    this.there = there;
    this.here = here;
  }

  /**
   * Takes in what waits, or a part of it: then the subscription stays readable.
   *
   * @return whether nothing waits any more and nothing lost is still to be read
   */
  public boolean drain() {
    while (news.drain(on)) {
      switch (stage) {
        case FOLLOWING, READING -> {
          return !lost;
        }
        case BEHIND -> read();
        case READ -> settle();
      }
    }
    return false;
  }

  /** Begins to compare the copy with the kernel, unless that is under way; {@link #drain} ends. */
  public void compare() {
    if (stage == Stage.FOLLOWING) {
      read();
    }
  }

  /** Whether the copy is known to lack something. */
  public boolean lacking() {
    return lost;
  }

  private void on(E event) {
    if (copy.loss(event)) {
      stage = Stage.BEHIND;
      lost = true;
      reading = null;
      newer.clear();
    } else if (stage != Stage.BEHIND) {
      if (stage != Stage.FOLLOWING) {
        newer.add(copy.subject(event));
      }
      copy.on(event);
    }
  }

  private void read() {
    stage = Stage.READING;
    int number = ++readings;
    Supplier<S> reader = copy.reading();
    there.execute(() -> {
      S found = null;
      try {
        found = reader.get();
      } catch (SyscallException e) {
        LOG.log(System.Logger.Level.WARNING, "{0}; sluice will retry", e.getMessage());
      }
      S result = found;
      here.execute(() -> done(number, result));
    });
  }

  private void done(int number, @Nullable S result) {
    if (stage != Stage.READING || number != readings) {
      return; // news were lost meanwhile
    }
    reading = result;
    if (result == null) {
      stage = Stage.FOLLOWING;
      lost = true;
      newer.clear();
    } else {
      stage = Stage.READ;
    }
  }

  private void settle() {
    S found = Objects.requireNonNull(reading);
    boolean after = lost;
    reading = null;
    lost = false;
    stage = Stage.FOLLOWING;
    try {
      copy.compare(found, isNewer, after);
    } finally {
      newer.clear();
    }
  }
}
