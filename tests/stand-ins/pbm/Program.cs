using System.Net;
using System.Net.Sockets;

// Stands in for the client: pbm HOST:PORT PALETTE COMMAND [SWITCH VALUE]...
using var client = new TcpClient();
try
{
    client.Connect(IPEndPoint.Parse(args[0]));
}
catch (SocketException refused)
{
    Console.Error.WriteLine(refused.Message);
    return 1;
}

using var writer = new StreamWriter(client.GetStream()) { AutoFlush = true };
using var reader = new StreamReader(client.GetStream());
writer.WriteLine(string.Join('\t', args[1..]));
Console.Write(reader.ReadToEnd());
return 0;
