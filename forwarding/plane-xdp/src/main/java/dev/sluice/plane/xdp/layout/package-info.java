/**
 * The binary layout of the maps that the BPF programs and Java share, and access to single records
 * in them.
 *
 * <p>{@link Layout} has the offsets, sizes and flags, and is generated from the C headers. {@link
 * SharedMemory} provides atomic access to the mapped memory. Classes such as {@link ServiceRecords}
 * and {@link EndpointHashTable} each read and write one kind of map, and {@link TableDescription}
 * describes the layout for other versions of sluice.
 */
@NullMarked
package dev.sluice.plane.xdp.layout;

import org.jspecify.annotations.NullMarked;
