"""What the proxy needs of Linux. The C files are one library, which is preloaded into servers and clients."""
