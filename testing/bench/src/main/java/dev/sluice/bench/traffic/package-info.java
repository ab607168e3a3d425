/** Packets and connections from end to end, through a director in a network of namespaces. */
@NullMarked
package dev.sluice.bench.traffic;

import org.jspecify.annotations.NullMarked;
