package dev.sluice.hooks.notify;

import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.ExceptionMessages;
import java.io.IOException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the email alerts of {@link Notifier} one at a time, on a background thread that exits when
 * it is idle. At most {@link #QUEUE_CAPACITY} emails are queued, and further ones are dropped.
 * Sent, failed and dropped emails are reported as journal events. Any thread may call it.
 */
final class Mailer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Mailer.class.getName());
  static final int QUEUE_CAPACITY = 256;

  private static final long IDLE_SECONDS = 10;

  /** How long a shutdown waits for queued emails. keepalived loses such emails. */
  static final long SHUTDOWN_TIMEOUT_MILLIS = 700;

  private final MailTransport transport;
  private final Consumer<JournalEvent> journal;
  private final AtomicLong dropped = new AtomicLong();
  private final ThreadPoolExecutor executor;
  private volatile @Nullable MailAlertSettings account;

  /** Delivers emails to a mail server. */
  @FunctionalInterface
  interface MailTransport {
    /** Delivers one email. It may block for as long as the configured timeouts allow. */
    void send(MailAlertSettings account, MailAlert alert) throws IOException;
  }

  Mailer(MailTransport transport, Consumer<JournalEvent> journal) {
    this.transport = transport;
    this.journal = journal;
    this.executor =
        new ThreadPoolExecutor(
            1,
            1,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(QUEUE_CAPACITY),
            task -> Thread.ofPlatform().name("sluice-mail").daemon().unstarted(task));
    executor.allowCoreThreadTimeOut(true);
  }

  /** Sets the mail settings. With null, no emails are sent. */
  void account(@Nullable MailAlertSettings next) {
    account = next;
  }

  /** Queues an email, or drops it if the queue is full. Does nothing if mail is not configured. */
  void send(MailAlert alert) {
    MailAlertSettings settings = account;
    if (settings == null) {
      return;
    }
    try {
      executor.execute(() -> sendNow(settings, alert));
    } catch (RejectedExecutionException e) {
      long lost = dropped.incrementAndGet();
      // Report only the 1st, 2nd, 4th, 8th and so on, to avoid flooding the journal.
      if (Long.bitCount(lost) == 1) {
        journal.accept(
            new JournalEvent.NotifyFailed(
                "the mail server "
                    + settings.server()
                    + " is too slow or unreachable: "
                    + lost
                    + " mails were dropped so far"));
      }
    }
  }

  private void sendNow(MailAlertSettings settings, MailAlert alert) {
    try {
      transport.send(settings, alert);
      journal.accept(new JournalEvent.MailSent(alert.subject(), settings.to().size()));
    } catch (IOException | RuntimeException e) {
      reportFailure(settings, alert, ExceptionMessages.of(e, LOG));
    } catch (LinkageError e) {
      reportFailure(settings, alert, "this build lacks the mail library (" + e.getMessage() + ")");
    }
  }

  private void reportFailure(MailAlertSettings settings, MailAlert alert, String why) {
    journal.accept(
        new JournalEvent.NotifyFailed(
            "mail '"
                + alert.subject()
                + "' was not sent by "
                + settings.server()
                + " port "
                + settings.port()
                + ": "
                + why));
  }

  @Override
  public void close() {
    close(SHUTDOWN_TIMEOUT_MILLIS);
  }

  /** Shuts down, and waits at most the given time for queued emails. */
  void close(long timeoutMillis) {
    executor.shutdown();
    try {
      if (!executor.awaitTermination(timeoutMillis, TimeUnit.MILLISECONDS)) {
        var lost = executor.shutdownNow();
        if (!lost.isEmpty()) {
          journal.accept(
              new JournalEvent.NotifyFailed(
                  lost.size() + " mails were not sent before the shutdown"));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
