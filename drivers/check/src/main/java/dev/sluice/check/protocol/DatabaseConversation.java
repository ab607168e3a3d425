package dev.sluice.check.protocol;

import dev.sluice.check.conversation.CheckConversation;
import org.jspecify.annotations.Nullable;

/**
 * A database login that starts unencrypted, and may switch to TLS on the same connection. {@link
 * StartTlsConversation} performs the switch.
 */
public abstract class DatabaseConversation extends BufferedConversation {
  private @Nullable CheckConversation insideTls;
  private boolean mayNeedTls;

  /** Returns the rest of the login once TLS is agreed, and null until then. */
  final @Nullable CheckConversation insideTls() {
    return insideTls;
  }

  /** Returns whether the server has refused the login in a way that TLS may fix. */
  public final boolean mayNeedTls() {
    return mayNeedTls;
  }

  protected final void switchToTls(CheckConversation rest) {
    insideTls = rest;
  }

  protected final void failUnlessTlsHelps(String evidence) {
    mayNeedTls = true;
    fail(evidence);
  }
}
