//! Pictures that people bring: read, made safe, and scaled.
