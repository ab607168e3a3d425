package dev.sluice.daemon.journal;

import dev.sluice.api.event.Event;
import dev.sluice.api.event.EventList;
import dev.sluice.api.problem.Problem;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.state.StateFile;
import dev.sluice.report.history.FailoverTracker;
import dev.sluice.report.log.JournalEventConverter;
import dev.sluice.report.log.JournalLogFormatter;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the history of recent events, and lets clients read it or wait for new events.
 *
 * <p>The history reads the journal, which is the daemon's event bus ({@link JournalEventBus}), and
 * keeps a bounded buffer for each {@link EventCategory}. A client never delays the journal: events
 * that a slow client has not fetched in time are discarded, and the response says how many the
 * client has missed.
 *
 * <p>Events are also appended to files in the background. The events of earlier daemons are loaded
 * from these files when a client first asks for them. Event IDs keep increasing across restarts:
 * they start at the daemon's start time in microseconds, or above the stored IDs if the clock was
 * set back.
 *
 * <p>This class is thread-safe. The journal's thread adds events, and the threads that serve
 * requests read them.
 */
public final class EventHistory implements JournalEventBus.Reader {
  /** How long the daemon's start or stop waits for the disk. */
  private static final long DISK_TIMEOUT_MILLIS = 300;

  /**
   * How long requests wait for a file to load. After that they are served without the file's
   * events.
   */
  private static final long LOAD_TIMEOUT_MILLIS = 5_000;

  /** The load timeout for requests that are about past events. */
  public static final Duration LONG_LOAD_TIMEOUT = Duration.ofMillis(LOAD_TIMEOUT_MILLIS);

  /** The load timeout for requests for which a health probe may be waiting. */
  public static final Duration SHORT_LOAD_TIMEOUT = Duration.ofMillis(200);

  /**
   * The number of IDs to skip after the last stored ID. A power failure may have lost events that
   * clients have already seen, and their IDs must not be reused.
   */
  private static final long ID_SAFETY_GAP = 1_000_000;

  private final Clock clock;
  private final int capacity;
  private final Map<EventCategory, CategoryBuffer> buffers = new EnumMap<>(EventCategory.class);
  private final FailoverTracker failovers = new FailoverTracker();

  /** The ID just before this daemon's first event. */
  private final long baseId;

  private long lastId;

  /** The buffered events of one category, oldest first, and the writer of the category's file. */
  private static final class CategoryBuffer {
    final ArrayDeque<Event> events = new ArrayDeque<>();
    final EventWriter writer;

    /** Completes when the stored events are loaded. Null until a request needs them. */
    @Nullable CompletableFuture<Void> loading;

    CategoryBuffer(EventWriter writer) {
      this.writer = writer;
    }
  }

  /**
   * Creates a history that continues after the events that earlier daemons have stored in this
   * folder.
   */
  public EventHistory(Path folder) {
    this(
        folder,
        () -> StateFile.thread("storing the events"),
        Clock.systemUTC(),
        EventCategory.CAPACITY);
  }

  EventHistory(Path folder, Supplier<Executor> disk, Clock clock, int capacity) {
    this.clock = clock;
    this.capacity = capacity;
    List<CompletableFuture<Long>> stored = new ArrayList<>();
    for (EventCategory category : EventCategory.values()) {
      var file = new EventFile(folder.resolve(category.fileName()));
      var writer = new EventWriter(file, category == EventCategory.FAILOVERS, disk.get());
      buffers.put(category, new CategoryBuffer(writer));
      stored.add(writer.read(EventFile::lastId));
    }
    await(stored, DISK_TIMEOUT_MILLIS);
    long newest = 0;
    for (CompletableFuture<Long> id : stored) {
      newest = Math.max(newest, id.state() == Future.State.SUCCESS ? id.resultNow() : 0);
    }
    long nowMicros = clock.millis() * 1_000;
    this.baseId = nowMicros > newest ? nowMicros : newest + ID_SAFETY_GAP;
    this.lastId = baseId;
  }

  /** Reads the events that are stored in a folder, oldest first, without changing any file. */
  public static List<Event> readFiles(Path folder) {
    return Stream.of(EventCategory.values())
        .map(category -> new EventFile(folder.resolve(category.fileName())))
        .flatMap(file -> file.readBefore(Long.MAX_VALUE, EventCategory.CAPACITY).stream())
        .sorted(Comparator.comparingLong(Event::id))
        .toList();
  }

  @Override
  public void read(JournalEvent event) {
    for (JournalLogFormatter.LogMessage sentence : JournalLogFormatter.of(event)) {
      // Skip debug messages, which may occur for every packet.
      if (sentence.level().compareTo(System.Logger.Level.INFO) >= 0) {
        add(event, sentence);
      }
    }
  }

  private synchronized void add(JournalEvent source, JournalLogFormatter.LogMessage sentence) {
    lastId++;
    Instant now = clock.instant();
    Event event = JournalEventConverter.of(lastId, now, source, sentence);
    CategoryBuffer buffer = bufferOf(EventCategory.of(event));
    buffer.events.add(event);
    if (buffer.events.size() > capacity) {
      buffer.events.remove();
    }
    if (!event.type().equals(Event.PLANE_CHANGED)) {
      buffer.writer.add(event);
    }
    failovers.add(event, now, System.nanoTime());
    notifyAll();
  }

  private CategoryBuffer bufferOf(EventCategory category) {
    return Objects.requireNonNull(buffers.get(category));
  }

  /**
   * Returns the events after an ID. If there are none, waits for an event until the timeout
   * expires.
   *
   * @param since the last ID that the client has seen, 0 for all events, or null for future events
   *     only
   */
  public EventList after(@Nullable Long since, Duration timeout) {
    if (since != null && since < baseId) {
      load(List.of(EventCategory.values()), LOAD_TIMEOUT_MILLIS);
    }
    return awaitAfter(since, timeout);
  }

  private synchronized EventList awaitAfter(@Nullable Long since, Duration timeout) {
    long requestedId = since == null ? lastId : since;
    boolean known = requestedId >= baseId && requestedId <= lastId;
    long from = known ? requestedId : baseId;
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    try {
      for (long remainingMillis = timeout.toMillis();
          lastId == from && remainingMillis > 0;
          remainingMillis = (deadlineNanos - System.nanoTime()) / 1_000_000) {
        wait(remainingMillis);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    List<Event> found = newerThan(Math.min(requestedId, from));
    long foundSinceStart = found.stream().filter(event -> event.id() > baseId).count();
    return new EventList(
        found, lastId, lastId - from - foundSinceStart, !known && requestedId != 0);
  }

  private synchronized List<Event> newerThan(long id) {
    return buffers.values().stream()
        .flatMap(buffer -> buffer.events.reversed().stream().takeWhile(event -> event.id() > id))
        .sorted(Comparator.comparingLong(Event::id))
        .toList();
  }

  /**
   * Returns the stored events of earlier daemons, oldest first.
   *
   * @param timeout how long to wait if the files have not been loaded yet
   */
  public List<Event> earlierEvents(Duration timeout) {
    load(List.of(EventCategory.values()), timeout.toMillis());
    return newerThan(0).stream().takeWhile(event -> event.id() < baseId).toList();
  }

  /**
   * Returns the failovers, including those of earlier daemons.
   *
   * @param timeout how long to wait if the stored failovers have not been loaded yet
   */
  public FailoverTracker failovers(Duration timeout) {
    load(List.of(EventCategory.FAILOVERS), timeout.toMillis());
    return failovers;
  }

  private void load(List<EventCategory> categories, long timeoutMillis) {
    await(categories.stream().map(this::startLoading).toList(), timeoutMillis);
  }

  private synchronized CompletableFuture<Void> startLoading(EventCategory category) {
    CategoryBuffer buffer = bufferOf(category);
    if (buffer.loading == null) {
      buffer.loading =
          buffer
              .writer
              .read(file -> file.readBefore(baseId, capacity))
              .thenAccept(stored -> insert(buffer, stored))
              // Time out a copy of the future: a slow disk still adds its events later, but
              // requests stop waiting for it.
              .copy()
              .completeOnTimeout(null, LOAD_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }
    return buffer.loading;
  }

  private synchronized void insert(CategoryBuffer buffer, List<Event> newestFirst) {
    for (Event event : newestFirst) {
      if (buffer.events.size() < capacity) {
        buffer.events.addFirst(event);
      }
      failovers.add(event, clock.instant(), System.nanoTime());
    }
  }

  /** Returns one problem if events cannot be written to disk, and otherwise an empty list. */
  public List<Problem> problems() {
    return buffers.values().stream()
        .map(buffer -> buffer.writer.problem())
        .filter(Objects::nonNull)
        .limit(1)
        .toList();
  }

  /**
   * Returns a problem for each of these VRRP instances that is flapping. Does not wait for the
   * disk.
   */
  public List<Problem> flappingProblems(List<String> instances) {
    return failovers(Duration.ZERO).problems(instances, System.nanoTime());
  }

  /** Retries failed writes. Called once a second. */
  public void tick() {
    buffers.values().forEach(buffer -> buffer.writer.startWriting());
  }

  /** Waits briefly for the last events to be written. */
  public void close() {
    await(
        buffers.values().stream().map(buffer -> buffer.writer.close()).toList(),
        DISK_TIMEOUT_MILLIS);
  }

  private static void await(List<? extends CompletableFuture<?>> tasks, long timeoutMillis) {
    try {
      CompletableFuture.allOf(tasks.toArray(CompletableFuture<?>[]::new))
          .get(timeoutMillis, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException _) {
      // The history is not important enough to justify a failure or a longer wait.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
