package dev.sluice.hooks.notify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.testing.Eventually;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Mail to a server of the test. */
@Timeout(60)
class MailerTest {
  private final Queue<JournalEvent> journal = new ConcurrentLinkedQueue<>();

  private static MailAlertSettings account(int port) {
    return new MailAlertSettings(
        "lb-1",
        "127.0.0.1",
        port,
        "director.example",
        Duration.ofSeconds(10),
        "keepalived@example.org",
        List.of("ops@example.org", "boss@example.org"));
  }

  @Test
  void oneMailAsKeepalivedSpeaks() throws IOException {
    try (SmtpSink sink = SmtpSink.open();
        Mailer mailer = new Mailer(new SmtpTransport(), journal::add)) {
      mailer.account(account(sink.port()));
      mailer.send(new MailAlert("VRRP Instance VI_1 - Entering MASTER state", "It is.\nWhy: ü.\n"));
      Eventually.until("the mail", () -> !sink.mails().isEmpty() || !journal.isEmpty());
      SmtpSink.Mail mail = sink.mails().element();
      assertThat(mail.commands())
          .containsExactly(
              "HELO director.example",
              "MAIL FROM:<keepalived@example.org>",
              "RCPT TO:<ops@example.org>",
              "RCPT TO:<boss@example.org>",
              "DATA");
      assertThat(mail.lines())
          .contains(
              "From: keepalived@example.org",
              "Subject: [lb-1] VRRP Instance VI_1 - Entering MASTER state",
              "X-Mailer: sluice",
              "It is.")
          .anyMatch(line -> line.startsWith("To: ops@example.org"));
      Eventually.until("the journal", () -> !journal.isEmpty());
      assertThat(journal)
          .containsExactly(
              new JournalEvent.MailSent("VRRP Instance VI_1 - Entering MASTER state", 2));
    }
  }

  @Test
  void aServerThatRefusesIsAnEventAndTheNextMailGoesOut() throws IOException {
    try (SmtpSink sink = SmtpSink.open();
        Mailer mailer = new Mailer(new SmtpTransport(), journal::add)) {
      mailer.account(account(sink.port()));
      sink.refuseNext();
      mailer.send(new MailAlert("first", "x\n"));
      mailer.send(new MailAlert("second", "x\n"));
      Eventually.until("both", () -> journal.size() == 2);
      assertThat(journal.poll())
          .isInstanceOfSatisfying(
              JournalEvent.NotifyFailed.class,
              e -> assertThat(e.text()).contains("mail 'first'").contains("554-go?[2J 554 away"));
      assertThat(journal.poll()).isEqualTo(new JournalEvent.MailSent("second", 2));
    }
  }

  @Test
  void aServerThatNeverEndsIsLeft() throws IOException {
    try (SmtpSink sink = SmtpSink.open();
        Mailer mailer = new Mailer(new SmtpTransport(), journal::add)) {
      mailer.account(account(sink.port()));
      sink.greetForEver();
      mailer.send(new MailAlert("first", "x\n"));
      Eventually.until("the end", () -> !journal.isEmpty());
      assertThat(journal.element())
          .isInstanceOfSatisfying(
              JournalEvent.NotifyFailed.class,
              e -> assertThat(e.text()).contains("are still incomplete after"));
    }
  }

  @Test
  void aServerThatWantsAFullNameGetsOneOrTheRemedyIsSaid() throws IOException {
    try (SmtpSink sink = SmtpSink.open();
        Mailer mailer = new Mailer(new SmtpTransport(), journal::add)) {
      sink.demandDomains();
      mailer.account(account(sink.port()));
      mailer.send(new MailAlert("first", "x\n"));
      Eventually.until("the mail", () -> journal.size() == 1);
      assertThat(sink.mails().element().lines())
          .anyMatch(line -> line.matches("Message-ID: <.*@example\\.org>"));
      mailer.account(
          new MailAlertSettings(
              "lb-1",
              "127.0.0.1",
              sink.port(),
              "lb-1",
              Duration.ofSeconds(10),
              null,
              List.of("ops@example.org")));
      mailer.send(new MailAlert("second", "x\n"));
      Eventually.until("both", () -> journal.size() == 2);
      assertThat(journal)
          .last()
          .isInstanceOfSatisfying(
              JournalEvent.NotifyFailed.class,
              e -> assertThat(e.text()).contains("504 5.5.2", "write smtp_helo_name"));
    }
  }

  @Test
  void noMoreThanAQueuefulWaits() {
    var go = new CountDownLatch(1);
    int many = Mailer.QUEUE_CAPACITY + 10;
    try (Mailer mailer =
        new Mailer(
            (_, _) -> {
              try {
                go.await();
              } catch (InterruptedException e) {
                throw new IOException(e);
              }
            },
            journal::add)) {
      mailer.account(account(25));
      for (int i = 0; i < many; i++) {
        mailer.send(new MailAlert("n" + i, "x\n"));
      }
      assertThat(journal).isNotEmpty().allMatch(e -> e instanceof JournalEvent.NotifyFailed);
      go.countDown();
      Eventually.until(
          "those that wait",
          () ->
              journal.stream().filter(JournalEvent.MailSent.class::isInstance).count()
                  >= Mailer.QUEUE_CAPACITY);
    }
  }

  @Test
  void withoutAnAccountNothingIsSent() {
    try (Mailer mailer = new Mailer(new SmtpTransport(), journal::add)) {
      mailer.send(new MailAlert("s", "x\n"));
    }
    assertThat(journal).isEmpty();
  }
}
