package dev.sluice.check.conversation;

import dev.sluice.config.model.check.Checker;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/**
 * The protocol of {@code DNS_CHECK}: sends one query over UDP, and passes if the response has RCODE
 * 0 (RFC 1035 section 4). A datagram with another ID, or for another question, is ignored.
 */
public final class DnsCheckProtocol implements DatagramCheckProtocol {
  private final Record question;
  private final Message query;

  /**
   * Creates the query.
   *
   * @param id the message ID, 0 to 65535
   * @throws IllegalArgumentException if the name is not a domain name, which the configuration
   *     parser already rejects
   */
  public DnsCheckProtocol(Checker.Dns check, int id) {
    try {
      Name name = Name.fromString(check.name(), Name.root);
      question = Record.newRecord(name, Type.value(check.type()), DClass.IN);
    } catch (TextParseException e) {
      throw new IllegalArgumentException("'" + check.name() + "' is not a domain name", e);
    }
    query = Message.newQuery(question);
    query.getHeader().setID(id);
  }

  @Override
  public byte[] request() {
    return query.toWire();
  }

  @Override
  public @Nullable ResponseEvaluation received(byte[] datagram) {
    if (datagram.length < 2
        || (((datagram[0] & 0xff) << 8) | (datagram[1] & 0xff)) != query.getHeader().getID()) {
      return null;
    }
    Message answer;
    try {
      answer = new Message(datagram);
    } catch (IOException | IllegalArgumentException e) {
      return new ResponseEvaluation(false, "not a DNS message: " + e.getMessage());
    }
    if (!answer.getHeader().getFlag(Flags.QR)) {
      return new ResponseEvaluation(false, "the server sent a query instead of a response");
    }
    Record asked = answer.getQuestion();
    if (asked != null && !Objects.equals(asked, question)) {
      return null;
    }
    int code = answer.getRcode();
    if (code != Rcode.NOERROR) {
      return new ResponseEvaluation(false, Rcode.string(code) + ", expected NOERROR");
    }
    return new ResponseEvaluation(
        true, "NOERROR, " + answer.getSection(Section.ANSWER).size() + " records");
  }

  @Override
  public ResponseEvaluation resultOnTimeout(String waited) {
    return new ResponseEvaluation(false, "no answer within " + waited);
  }
}
