/** The other directors: what they are told, and which connections they get. */
@NullMarked
package dev.sluice.director.cluster;

import org.jspecify.annotations.NullMarked;
