using SignalRHub;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.ClearProviders();
builder.Services.AddSignalR();

var app = builder.Build();
app.MapHub<RoomHub>("/hub");
app.Run();
