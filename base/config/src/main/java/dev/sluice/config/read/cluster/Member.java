package dev.sluice.config.read.cluster;

import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The director that a file is read for.
 *
 * @param interfaceName where its address is; null: unknown, as the file is read elsewhere
 * @param peers the directors that it elects with: those of its site
 * @param others all other directors
 * @param at the {@code cluster} block, where messages about its defaults point
 */
public record Member(
    InetAddress address,
    @Nullable String interfaceName,
    int priority,
    List<InetAddress> peers,
    List<InetAddress> others,
    TextSpan at) {}
