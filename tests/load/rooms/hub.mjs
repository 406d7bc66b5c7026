import { execFile } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { ServerProcess } from '../server-process.mjs';

const folder = fileURLToPath(new URL('../SignalRHub/', import.meta.url));
const built = `${folder}bin/Release/net11.0/SignalRHub.dll`;
const sources = ['Program.cs', 'RoomHub.cs', 'SignalRHub.csproj'];

/** Starts the SignalR server, and builds it first if its sources are newer. */
export async function startHub() {
    if (!existsSync(built) || sources.some(name => statSync(folder + name).mtimeMs > statSync(built).mtimeMs)) {
        await promisify(execFile)('dotnet', ['build', folder, '-c', 'Release', '--disable-build-servers']).catch(error => {
            throw new Error(`the SignalR hub cannot be built: ${error.stdout || error.message}`);
        });
    }

    return ServerProcess.start('SignalR', `dotnet "${built}" --contentRoot "${folder}" --urls http://127.0.0.1:{port}`);
}
