package dev.sluice.discovery;

import dev.sluice.linux.Addresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;

/**
 * An answer of DNS, as far as it names servers. Pure.
 *
 * @param code RCODE
 * @param records those of the name and type that were asked, behind whatever aliases
 * @param additional the section of that name
 * @param full it is as large as an answer can be, so that records may be missing
 * @param alias what the name is an alias of; null: it is none
 */
record DnsAnswer(
    int code, List<Record> records, List<Record> additional, boolean full, @Nullable Name alias) {
  /**
   * Consul cuts an answer to fit into 64 KB, and to 1,024 SRV records, and sets the TC bit only
   * with {@code enable_truncate} (trimTCPResponse in its agent/dns.go). A record with its
   * additional ones is smaller than the rest to 64 KB.
   */
  private static final int FULL_BYTES = 63 * 1024;

  private static final int CONSUL_SRV_RECORDS = 1024;

  /** The name server says that the records do not fit into one message. */
  static final class Truncated extends ProtocolException {
    private static final long serialVersionUID = 1;

    Truncated() {
      super("it sent only a part of the records");
    }
  }

  /**
   * Reads the answer to a query.
   *
   * @throws ProtocolException when it is another one, cut off or malformed
   */
  static DnsAnswer parse(byte[] bytes, Message query) throws ProtocolException {
    Message message;
    try {
      message = new Message(bytes);
    } catch (IOException | RuntimeException _) {
      throw new ProtocolException("its answer is malformed");
    }
    var header = message.getHeader();
    if (header.getID() != query.getHeader().getID() || !header.getFlag(Flags.QR)) {
      throw new ProtocolException("it sent no answer to the question");
    }
    if (header.getFlag(Flags.TC)) {
      throw new Truncated();
    }
    List<Record> answers = message.getSection(Section.ANSWER);
    SequencedSet<Name> names = aliases(query.getQuestion().getName(), answers);
    List<Record> records =
        answers.stream()
            .filter(r -> r.getDClass() == DClass.IN && names.contains(r.getName()))
            .filter(r -> r.getType() == query.getQuestion().getType())
            .toList();
    boolean full =
        bytes.length >= FULL_BYTES
            || (records.size() == CONSUL_SRV_RECORDS && records.getFirst() instanceof SRVRecord);
    return new DnsAnswer(
        message.getRcode(),
        records,
        message.getSection(Section.ADDITIONAL),
        full,
        names.size() > 1 ? names.getLast() : null);
  }

  /** A name and all that it is an alias of, in whatever order the records come. */
  private static SequencedSet<Name> aliases(Name asked, List<Record> answers) {
    SequencedSet<Name> names = new LinkedHashSet<>(Set.of(asked));
    for (int known = 0; known < names.size(); ) {
      known = names.size();
      for (Record record : answers) {
        if (record instanceof CNAMERecord alias && names.contains(alias.getName())) {
          names.add(alias.getTarget());
        }
      }
    }
    return names;
  }

  /** The SRV records that offer the service: the target "." says that it is not (RFC 2782). */
  List<SRVRecord> services() {
    List<SRVRecord> services = new ArrayList<>();
    for (Record record : records) {
      if (record instanceof SRVRecord service && !service.getTarget().equals(Name.root)) {
        services.add(service);
      }
    }
    return services;
  }

  /** The addresses of the A and AAAA records among some. */
  static List<InetAddress> addresses(List<Record> records) {
    List<InetAddress> addresses = new ArrayList<>();
    for (Record record : records) {
      if (record instanceof ARecord a) {
        addresses.add(Addresses.of(a.getAddress().getAddress()));
      } else if (record instanceof AAAARecord aaaa) {
        addresses.add(Addresses.of(aaaa.getAddress().getAddress()));
      }
    }
    return addresses;
  }
}
