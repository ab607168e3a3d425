package dev.sluice.daemon.journal;

import dev.sluice.api.event.Event;
import dev.sluice.api.event.EventList;
import dev.sluice.api.problem.Problem;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.state.StateFile;
import dev.sluice.report.history.Failovers;
import dev.sluice.report.log.EventRecord;
import dev.sluice.report.log.LogText;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the newest events for those who ask, and lets them wait for further ones. Nobody keeps
 * the journal waiting: what a slow reader has not fetched in time is forgotten, and he is told.
 *
 * <p>Events are also appended to files, whose contents are read when somebody first asks for those
 * of earlier daemons. Numbers begin with the time of the daemon's start in microseconds, or behind
 * the stored ones if the clock was set back, so that they go on growing from one daemon to the
 * next.
 */
public final class EventMemory implements Journal.Reader {
  /** The longest that a start or a stop waits for the disk. */
  private static final long DISK_MILLIS = 300;

  /** The longest that questions wait for a file; then they are answered without it. */
  private static final long LOAD_MILLIS = 5_000;

  /** For questions that are about the past. */
  public static final Duration PATIENT = Duration.ofMillis(LOAD_MILLIS);

  /** For those that a health probe may be waiting for. */
  public static final Duration BRIEF = Duration.ofMillis(200);

  /** Skipped after the last stored number: a power cut may have lost events that readers have. */
  private static final long UNSAVED_IDS = 1_000_000;

  private final Clock clock;
  private final int capacity;
  private final Map<EventClass, Kept> classes = new EnumMap<>(EventClass.class);
  private final Failovers failovers = new Failovers();

  /** The number before this daemon's first event. */
  private final long begin;

  private long last;

  /** The events of one class. */
  private static final class Kept {
    final ArrayDeque<Event> events = new ArrayDeque<>();
    final EventWriter writer;

    /** Null: nobody has asked for the stored ones yet. */
    @Nullable CompletableFuture<Void> loading;

    Kept(EventWriter writer) {
      this.writer = writer;
    }
  }

  /** Goes on behind the events that earlier daemons have stored in this folder. */
  public EventMemory(Path folder) {
    this(folder, StateFile::thread, Clock.systemUTC(), EventClass.CAPACITY);
  }

  EventMemory(Path folder, Supplier<Executor> disk, Clock clock, int capacity) {
    this.clock = clock;
    this.capacity = capacity;
    List<CompletableFuture<Long>> stored = new ArrayList<>();
    for (EventClass of : EventClass.values()) {
      var file = new EventFile(folder.resolve(of.fileName()));
      var writer = new EventWriter(file, of == EventClass.FAILOVERS, disk.get());
      classes.put(of, new Kept(writer));
      stored.add(writer.read(EventFile::lastId));
    }
    await(stored, DISK_MILLIS);
    long newest = 0;
    for (CompletableFuture<Long> id : stored) {
      newest = Math.max(newest, id.state() == Future.State.SUCCESS ? id.resultNow() : 0);
    }
    long now = clock.millis() * 1_000;
    this.begin = now > newest ? now : newest + UNSAVED_IDS;
    this.last = begin;
  }

  @Override
  public void read(JournalEvent event) {
    for (LogText.Sentence sentence : LogText.of(event)) {
      // What the log leaves out may come with every packet.
      if (sentence.level().compareTo(System.Logger.Level.INFO) >= 0) {
        add(event, sentence);
      }
    }
  }

  private synchronized void add(JournalEvent source, LogText.Sentence sentence) {
    last++;
    Instant now = clock.instant();
    Event event = EventRecord.of(last, now, source, sentence);
    Kept kept = kept(EventClass.of(event));
    kept.events.add(event);
    if (kept.events.size() > capacity) {
      kept.events.remove();
    }
    if (!event.type().equals(Event.PLANE_CHANGED)) {
      kept.writer.add(event);
    }
    failovers.add(event, now, System.nanoTime());
    notifyAll();
  }

  private Kept kept(EventClass of) {
    return Objects.requireNonNull(classes.get(of));
  }

  /**
   * The events after a number; where there are none, waits for one.
   *
   * @param since null: only those to come
   */
  public EventList after(@Nullable Long since, Duration patience) {
    if (since != null && since < begin) {
      load(List.of(EventClass.values()), LOAD_MILLIS);
    }
    return awaitAfter(since, patience);
  }

  private synchronized EventList awaitAfter(@Nullable Long since, Duration patience) {
    long asked = since == null ? last : since;
    boolean known = asked >= begin && asked <= last;
    long from = known ? asked : begin;
    long end = System.nanoTime() + patience.toNanos();
    try {
      for (long left = patience.toMillis();
          last == from && left > 0;
          left = (end - System.nanoTime()) / 1_000_000) {
        wait(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    List<Event> found = newerThan(Math.min(asked, from));
    long ours = found.stream().filter(event -> event.id() > begin).count();
    return new EventList(found, last, last - from - ours, !known && asked != 0);
  }

  private synchronized List<Event> newerThan(long id) {
    return classes.values().stream()
        .flatMap(kept -> kept.events.reversed().stream().takeWhile(event -> event.id() > id))
        .sorted(Comparator.comparingLong(Event::id))
        .toList();
  }

  /**
   * The stored events of earlier daemons, the oldest first.
   *
   * @param patience how long to wait if they are not read yet
   */
  public List<Event> earlier(Duration patience) {
    load(List.of(EventClass.values()), patience.toMillis());
    return newerThan(0).stream().takeWhile(event -> event.id() < begin).toList();
  }

  /**
   * The failovers, those of earlier daemons included.
   *
   * @param patience how long to wait if these are not read yet
   */
  public Failovers failovers(Duration patience) {
    load(List.of(EventClass.FAILOVERS), patience.toMillis());
    return failovers;
  }

  private void load(List<EventClass> wanted, long millis) {
    await(wanted.stream().map(this::loading).toList(), millis);
  }

  private synchronized CompletableFuture<Void> loading(EventClass of) {
    Kept kept = kept(of);
    if (kept.loading == null) {
      kept.loading =
          kept.writer
              .read(file -> file.before(begin, capacity))
              .thenAccept(stored -> insert(kept, stored))
              // On a copy: a disk that answers late still adds its events, but only the first
              // question waits.
              .copy()
              .completeOnTimeout(null, LOAD_MILLIS, TimeUnit.MILLISECONDS);
    }
    return kept.loading;
  }

  private synchronized void insert(Kept kept, List<Event> newestFirst) {
    for (Event event : newestFirst) {
      if (kept.events.size() < capacity) {
        kept.events.addFirst(event);
      }
      failovers.add(event, clock.instant(), System.nanoTime());
    }
  }

  /** Says whether the disk refuses events. */
  public List<Problem> problems() {
    return classes.values().stream()
        .map(kept -> kept.writer.problem())
        .filter(Objects::nonNull)
        .limit(1)
        .toList();
  }

  /** Says, without waiting, which of these instances flap. */
  public List<Problem> flapping(List<String> instances) {
    return failovers(Duration.ZERO).problems(instances, System.nanoTime());
  }

  /** Tries again what the disk has refused; once a second. */
  public void tick() {
    classes.values().forEach(kept -> kept.writer.retry());
  }

  /** Gives the disk a moment for the last events. */
  public void close() {
    await(classes.values().stream().map(kept -> kept.writer.close()).toList(), DISK_MILLIS);
  }

  private static void await(List<? extends CompletableFuture<?>> tasks, long millis) {
    try {
      CompletableFuture.allOf(tasks.toArray(CompletableFuture<?>[]::new))
          .get(millis, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException _) {
      // The history is not worth a failure, or a longer wait.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
