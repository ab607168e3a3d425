package dev.sluice.hooks.notify;

import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.ErrorText;
import java.io.IOException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends mails one after the other, on a thread that exists while there are some. At most {@link
 * #WAITING} wait; more are dropped, with an event. The result for each mail is an event, too.
 */
final class Mailer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Mailer.class.getName());
  static final int WAITING = 256;

  private static final long IDLE_SECONDS = 10;

  /** Time for the last mails at a stop; keepalived loses them. */
  static final long GOODBYE_MILLIS = 700;

  private final Carrier carrier;
  private final Consumer<JournalEvent> journal;
  private final AtomicLong dropped = new AtomicLong();
  private final ThreadPoolExecutor executor;
  private volatile @Nullable MailAccount account;

  /** Delivers mails to a server. */
  @FunctionalInterface
  interface Carrier {
    /** Delivers a mail; may take as long as the account's time limits permit. */
    void send(MailAccount account, Alert alert) throws IOException;
  }

  Mailer(Carrier carrier, Consumer<JournalEvent> journal) {
    this.carrier = carrier;
    this.journal = journal;
    this.executor =
        new ThreadPoolExecutor(
            1,
            1,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(WAITING),
            task -> Thread.ofPlatform().name("sluice-mail").daemon().unstarted(task));
    executor.allowCoreThreadTimeOut(true);
  }

  /** Sets the account; null: no mail is sent. */
  void account(@Nullable MailAccount next) {
    account = next;
  }

  /** Queues a mail. */
  void send(Alert alert) {
    MailAccount to = account;
    if (to == null) {
      return;
    }
    try {
      executor.execute(() -> sendNow(to, alert));
    } catch (RejectedExecutionException e) {
      long lost = dropped.incrementAndGet();
      if (Long.bitCount(lost) == 1) {
        journal.accept(
            new JournalEvent.NotifyFailed(
                "the mail server "
                    + to.server()
                    + " is too slow or unreachable: "
                    + lost
                    + " mails were dropped so far"));
      }
    }
  }

  private void sendNow(MailAccount to, Alert alert) {
    try {
      carrier.send(to, alert);
      journal.accept(new JournalEvent.MailSent(alert.subject(), to.to().size()));
    } catch (IOException | RuntimeException e) {
      failed(to, alert, ErrorText.of(e, LOG));
    } catch (LinkageError e) {
      failed(to, alert, "this build lacks the mail library (" + e.getMessage() + ")");
    }
  }

  private void failed(MailAccount to, Alert alert, String why) {
    journal.accept(
        new JournalEvent.NotifyFailed(
            "mail '"
                + alert.subject()
                + "' was not sent by "
                + to.server()
                + " port "
                + to.port()
                + ": "
                + why));
  }

  @Override
  public void close() {
    close(GOODBYE_MILLIS);
  }

  /** Ends; pending mails have this long. */
  void close(long patienceMillis) {
    executor.shutdown();
    try {
      if (!executor.awaitTermination(patienceMillis, TimeUnit.MILLISECONDS)) {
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
